/** Says whether the view is current, and whether the mesh can be changed from here. */

import { computed } from '@preact/signals';
import { isStackOfUser, restrictedUser } from '../../../../protocol/base/formats/rights.ts';
import { link, mesh } from '../connection/index.ts';
import { now } from './clock.ts';
import { address } from './links.ts';

/** The console notices a silent host after 3 s, and then needs a moment to reach another. */
const CHANGE_MS = 6000;

export const hasView = computed(() => mesh.value !== null);

export const isLive = computed(() => link.value.status === 'up');

export const downSinceMs = computed(() => link.value.downSinceMs ?? now.value);

export const isChangingHost = computed(
  () => link.value.status === 'down' && hasView.value && now.value - downSinceMs.value < CHANGE_MS,
);

/** True if the console may read the logs of this stack, and a deployer's console may change it. */
export function isOwnStack(stack: string | null | undefined): boolean {
  const user = restrictedUser(link.value.user);
  return !user || isStackOfUser(user, stack);
}

/**
 * All buttons of a stack's, service's or task's screen change that stack, and those of other screens need an
 * admin.
 */
function stackOfScreen(): string | null | undefined {
  const { screen, name } = address.value;
  if (screen === 'stacks') return name || null;
  const isMeant = (service: string) =>
    (screen === 'services' ? name : screen === 'shell' && name.replace(/\.[^.]+$/, '')) === service;
  return mesh.value?.services.find((one) => isMeant(one.name))?.stack;
}

/** null: changes are possible */
export const whyNoChange = computed(() => {
  if (!isLive.value) return 'No host is responding';
  if (link.value.isReadOnly) return 'This console is read-only';
  return isOwnStack(stackOfScreen()) ? null : 'Only an admin may do this';
});
