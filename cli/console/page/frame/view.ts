/** Says whether the view is current, and whether the mesh can be changed from here. */
import { computed } from '@preact/signals';
import { link, mesh } from '../connection/index.ts';

export const hasView = computed(() => mesh.value !== null);

export const isLive = computed(() => link.value.status === 'up');

/** null: changes are possible */
export const whyNoChange = computed(() => {
  if (!isLive.value) return 'No host answers now';
  return link.value.isReadOnly ? 'This console is read-only' : null;
});
