/**
 * Tells when a deploy takes the value from a variable, as it does when the shell that deploys lacks that
 * value.
 */

import type { State } from '../../base/state.ts';
import type { Change, ChangeStep } from '../guards/change.ts';

/** An entry is `NAME=value`, or `NAME` alone for a key without a value. */
const nameOf = (entry: string): string => entry.replace(/=.*/s, '');
const hasValue = (entry: string): boolean => entry.length > `${nameOf(entry)}=`.length;

export function emptiedVariableNotes(_state: State, { held, spec }: ChangeStep, { facts }: Change): string[] {
  const before = held?.spec.TaskTemplate.ContainerSpec.Env ?? [];
  const filled = new Set(before.filter(hasValue).map(nameOf));
  const after = spec.TaskTemplate.ContainerSpec.Env ?? [];
  const emptied = after
    .filter((entry) => !hasValue(entry) && filled.has(nameOf(entry)))
    .map(nameOf)
    .filter((name) => !facts?.project?.mayBeEmpty?.includes(name));
  if (emptied.length === 0) return [];
  const [values, them] = emptied.length === 1 ? ['value', 'it'] : ['values', 'them'];
  return [
    `${spec.Name} loses its ${values} for ${emptied.join(', ')}: if that is a mistake, set ${them} and deploy again. Write \${VARIABLE:?} in the compose file to refuse such a deploy`,
  ];
}
