/** Says whether the view is current, and whether the mesh can be changed from here. */
import { computed } from '@preact/signals';
import { link, mesh } from '../connection/index.ts';
import { now } from './clock.ts';

/** The console notices a silent host after 3 s, and then needs a moment to reach another. */
const CHANGE_MS = 6000;

export const hasView = computed(() => mesh.value !== null);

export const isLive = computed(() => link.value.status === 'up');

export const downSinceMs = computed(() => link.value.downSinceMs ?? now.value);

export const isChangingHost = computed(
  () => link.value.status === 'down' && hasView.value && now.value - downSinceMs.value < CHANGE_MS,
);

/** null: changes are possible */
export const whyNoChange = computed(() => {
  if (!isLive.value) return 'No host answers now';
  return link.value.isReadOnly ? 'This console is read-only' : null;
});
