/** Says that later deploys can run a job again, before any of them does (rule C67). Only its author knows whether that destroys data. */

import { ONCE_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { meshLevel, SINCE_0_6 } from '../../membership/verdict/level.ts';
import { awaitsCompletion } from '../../model/services/parts.ts';
import { hasBindMount } from '../../model/volumes/folders.ts';
import { type Change, type Step, specsAfterChange } from '../guards/change.ts';

export function repeatedJobNotes(state: State, { held, spec }: Step, change: Change): string[] {
  if (spec.Labels?.[ONCE_LABEL] !== undefined || !hasBindMount(spec)) return [];
  const followsOlderDefault = held?.kept?.runs !== undefined || meshLevel(state) < SINCE_0_6.level;
  if (followsOlderDefault) return [];
  const isAwaited = specsAfterChange(state, change).some((other) => awaitsCompletion(other, spec.Name));
  if (!isAwaited) return [];
  return [
    `${spec.Name} has a bind mount and another service waits for it, so every deploy can run it again: write \`x-shoal: {once: true}\` if that would destroy data, or \`false\` to confirm it`,
  ];
}
