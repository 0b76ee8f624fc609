/**
 * Final marks: the primary records that no task has used a volume since some moment. A standby with that mark
 * has every write (rules D40, D41).
 */

import type { HostId } from '../../base/identity.ts';
import { type Slot, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { integerWallMs, isStoppingAllTasks } from '../../membership/verdict/shutdown.ts';
import { isDrained, liveHosts } from '../../membership/verdict/view.ts';
import { isCopySuperseded, volumeHome } from '../../model/volumes/home.ts';
import { slotVolumeNames } from '../../model/volumes/of-slot.ts';
import { standbyPlan, standbyRow, standbysOf } from '../../model/volumes/standbys.ts';
import { hasVolumeLease } from './lease.ts';
import { volumesWithStandbyRows, writeStandbyRow } from './write.ts';

export const ownFinalMark = (state: State, volume: string): number | undefined =>
  standbyRow(state, volume, state.self)?.finalMark;

/** True if a container of a task with this volume runs here, or is about to. */
export function isVolumeMountedHere(state: State, volume: string): boolean {
  const { containers, work } = state.local;
  const slots = [
    ...[...containers.values()].flatMap((seen) =>
      seen.state === 'running' ? splitClaimId(seen.claim).slot : [],
    ),
    ...[...work.values()].flatMap(({ phase, slot }) => (phase === 'starting' ? slot : [])),
  ];
  return slots.some((slot) => slotVolumeNames(state, slot).includes(volume));
}

/** Call this before a container of the slot starts. */
export function dropFinalMarks(state: State, slot: Slot): void {
  if (!state.table.kinds.get('standby')?.size) return;
  for (const volume of slotVolumeNames(state, slot)) {
    if (ownFinalMark(state, volume) !== undefined) writeStandbyRow(state, volume, { finalMark: undefined });
  }
}

export function reviewFinalMarks(state: State): void {
  if (state.local.engine === null || !state.local.hasInventory) return;
  for (const volume of volumesWithStandbyRows(state)) {
    const finalMark = nextMark(state, volume);
    if (finalMark !== ownFinalMark(state, volume)) writeStandbyRow(state, volume, { finalMark });
  }
}

function nextMark(state: State, volume: string): number | undefined {
  const mark = ownFinalMark(state, volume);
  const isLeaving = isDrained(state, state.self) || isStoppingAllTasks(state);
  if ((mark === undefined && !isLeaving) || isVolumeMountedHere(state, volume)) return undefined;
  // A former primary needs its mark until it has set its data aside (rule D43).
  if (volumeHome(state, volume) !== state.self)
    return isCopySuperseded(state, volume, state.self) ? mark : undefined;
  if (isLeaving) return mark ?? integerWallMs(state);
  // A primary without a lease may not have heard of a failover yet.
  return hasVolumeLease(state, volume) ? undefined : mark;
}

/**
 * Lists the standbys of this primary's volumes that are not final. `isPossible`: both hosts are able to make
 * that sync.
 */
export function missingFinalSyncs(
  state: State,
  primary: HostId,
): { volume: string; keeper: HostId; isPossible: boolean }[] {
  const isAble = (host: HostId): boolean => liveHosts(state).includes(host);
  const owned = volumesWithStandbyRows(state).filter((volume) => volumeHome(state, volume) === primary);
  return owned.flatMap((volume) => {
    const done = standbysOf(state, volume).flatMap(({ host, isFinal }) => (isFinal ? host : []));
    const standbyHosts = standbyPlan(state, volume)?.keepers.filter((host) => !done.includes(host)) ?? [];
    return standbyHosts.map((standbyHost) => ({
      volume,
      keeper: standbyHost,
      isPossible: isAble(primary) && isAble(standbyHost),
    }));
  });
}
