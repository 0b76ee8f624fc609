/** Words for a change that waits for the disruption budget. */

import type { Fix } from '../contract/problems.ts';
import type { UpdateBlockingTask } from '../contract/services.ts';
import { shortList } from '../text/few-of.ts';
import { shoalCommand } from '../text/shell-word.ts';
import { fixWithoutCommand } from './fixes.ts';

const MAX_NAMED = 3;

export function blockedUpdateMessage(awaited: readonly UpdateBlockingTask[]): string {
  const down = awaited.filter(({ isDown }) => isDown);
  const names = (down.length > 0 ? down : awaited).map(({ name }) => name);
  const tasks = shortList(names, MAX_NAMED);
  if (down.length === 0) return `waiting for its turn after ${tasks}`;
  return `waiting for ${tasks}, which ${down.length === 1 ? 'is' : 'are'} down, before stopping another task`;
}

export const allowDowntimeFix = (services: readonly string[]): Fix => ({
  command: shoalCommand('update', '--allow-downtime', ...services),
  does: 'goes ahead anyway',
  loses: 'requests while too few tasks run',
});

export const blockedUpdateFixes = (services: readonly string[]): [Fix, Fix] => [
  fixWithoutCommand('bring back the tasks that are down'),
  allowDowntimeFix(services),
];
