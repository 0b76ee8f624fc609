/** The notes that follow from what the client tells about its compose files. */

import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { stackServices } from '../../model/services/find.ts';
import type { Change } from '../guards/change.ts';

/**
 * A stray word after `shoal deploy` names a new stack. The deploy goes on, since previews are made in the
 * same way.
 */
export function duplicateStackNotes(state: State, { stack, facts }: Change): string[] {
  const own = facts?.project?.ownStack;
  const isDeployed = (name: string): boolean => stackServices(state, name).length > 0;
  if (!stack || !own || isDeployed(stack) || !isDeployed(own)) return [];
  return [
    `this project is already deployed as ${own}, so the stack ${stack} is a second copy: if that is a mistake, run \`${shoalCommand('stack', 'rm', stack)}\``,
  ];
}
