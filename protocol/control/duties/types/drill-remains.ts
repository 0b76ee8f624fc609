/** Removes what a drill has left, as when its agent died or an engine was down at its end (rule Q5). */

import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import { isDrillStack } from '../../../base/words/clones.ts';
import { isLostHost } from '../../../membership/verdict/lost.ts';
import { hostState, presentHosts } from '../../../membership/verdict/view.ts';
import { clonedFrom } from '../../../model/services/options/clone.ts';
import { copiesOf, volumeHome } from '../../../model/volumes/home.ts';
import { knownVolumeNames } from '../../../model/volumes/known.ts';
import { servicesUsingVolume } from '../../../model/volumes/of-slot.ts';
import type { DutySubject } from '../../../rows/records/duty.ts';
import { drillStackName } from '../../../views/clone/drills.ts';
import type { Duty } from '../duty.ts';
import type { DrillAction } from './drill.ts';

/** The records do not tell a running drill from a dead one, so the agent asks all hosts this often. */
const EVERY_MS = 30_000;

const stackOfVolume = (name: string): string => name.split('_')[0] ?? '';

/**
 * True for a volume that still exists and that no service mounts. A mounted one is removed with the drill's
 * services, or a person has taken it over.
 */
const isLeft = (state: State, volume: string): boolean =>
  (volumeHome(state, volume) !== null ||
    copiesOf(state, volume).some(({ row }) => !isLostHost(state, row.group))) &&
  servicesUsingVolume(state, volume).length === 0;

/** Lists the stacks whose drill has services or volumes. */
function drilledStacks(state: State): DutySubject[] {
  const services = [...state.services.values()];
  const drills = new Set([
    ...services.flatMap(({ stack, spec }) => (isDrillStack(stack) && clonedFrom(spec) ? stack : [])),
    ...knownVolumeNames(state)
      .filter((name) => isDrillStack(stackOfVolume(name)) && isLeft(state, name))
      .map(stackOfVolume),
  ]);
  if (drills.size === 0) return [];
  // A drill's services name their original, which may have been removed.
  const stacks = new Set(services.flatMap(({ stack, spec }) => [stack ?? [], clonedFrom(spec) ?? []].flat()));
  return [...stacks]
    .filter((name) => drills.has(drillStackName(state.identity.mesh, name)))
    .map((name) => ({ name, id: 'stack' }));
}

export const drillCleanupDuty: Duty<DutySubject, null, DrillAction, null, { since?: Millis }> = {
  type: 'drill-remains',
  shape: () => null,
  timeoutMs: 600_000,
  longestPauseMs: 600_000,
  subjects: drilledStacks,
  changesServices: true,
  newNotes: () => ({}),

  look(state, { subject, notes }) {
    // A host that is cut off may still run the drill.
    const isWhole = presentHosts(state).every((host) => hostState(state, host) === 'alive');
    notes.since ??= state.now;
    if (!isWhole || state.now - notes.since < EVERY_MS) return null;
    notes.since = state.now;
    return { action: { stack: subject.name } };
  },
};
