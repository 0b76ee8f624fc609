/** The losses of hosts that this tab has seen, on whatever screen it was. */
import { computed, effect, signal } from '@preact/signals';
import { freshness, heardAtMs, mesh } from '../../connection/index.ts';
import { isLive } from '../../parts/index.ts';
import { NO_WATCH, summarizeLosses, updateWatch } from './losses.ts';

const watch = signal(NO_WATCH);

effect(() => {
  // A tab that opens while no host answers gets an old state, which shows no sign of life.
  if (isLive.value && mesh.value && freshness.value && heardAtMs.value)
    watch.value = updateWatch(watch.peek(), mesh.value, freshness.value, heardAtMs.value);
});

const NONE = NO_WATCH.losses;

/**
 * The list stays the same object while no host is lost, so that the stream's keep-alive lines cause no
 * redraw.
 */
export const losses = computed(() => (watch.value.losses.length > 0 ? watch.value.losses : NONE));

export const story = computed(() => summarizeLosses(losses.value));
