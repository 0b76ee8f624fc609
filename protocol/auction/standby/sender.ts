/**
 * The primary's part: chooses standby hosts for its volumes, and lists the syncs that its agent is to make.
 */

import type { StandbySyncPlan } from '../../base/contract/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { Command } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { sameValue } from '../../base/wire/same.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { isStopped } from '../../model/services/read.ts';
import { failoverArgOfVolume } from '../../model/volumes/failover-name.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { lastRewindAt } from '../../model/volumes/rewinds.ts';
import { standbyRow } from '../../model/volumes/standbys.ts';
import { MAX_STANDBY_TEXT, type StandbyPlan } from '../../rows/records/standby.ts';
import { isServiceStopping } from '../start-order/stopping.ts';
import { chooseStandbyHosts } from './choose.ts';
import { plannedFences } from './fence.ts';
import { ownFinalMark } from './final.ts';
import { lastAwaitedJobEnd } from './repeat-jobs.ts';
import { allVolumesWantingStandby, primaryCopyOf, volumeLineage, volumeSetsOf } from './sets.ts';
import { jointlySyncedSet } from './together.ts';
import { volumesWithStandbyRows, writeStandbyRow } from './write.ts';

/** Volumes whose joint pause was too long are synced separately for this time, and then together again. */
const APART_MS = 3_600_000;
/** The pause allowed for a final sync. It can be long, since all tasks have ended. */
const FINAL_PAUSE_MS = 30_000;

export function planStandbySyncs(state: State): StandbySyncPlan[] {
  const { self } = state;
  const own = allVolumesWantingStandby(state).filter((volume) => volumeHome(state, volume) === self);
  const byStack = Map.groupBy(own, (volume) => failoverArgOfVolume(state, volume));
  const keepersOf = (volume: string): HostId[] => standbyRow(state, volume, self)?.plan?.keepers ?? [];
  const sends = volumeSetsOf(state, own, jointlySyncedSet).flatMap((set) => {
    const volumes = set.volumes.filter((volume) => primaryCopyOf(state, volume)?.host === self);
    if (!set.settings || volumes.length === 0) return [];
    const before = new Set(volumes.flatMap(keepersOf));
    const stack = failoverArgOfVolume(state, volumes[0]!);
    const ofStack = (byStack.get(stack) ?? []).flatMap(keepersOf);
    const standbyHosts = chooseStandbyHosts(state, set, set.settings, self, [...before].sort(), ofStack);
    const fences = plannedFences(state, volumes, set.settings.isFenced === true);
    for (const [at, volume] of volumes.entries())
      writePlan(state, volume, { keepers: standbyHosts, fence: fences[at], everyMs: set.settings.everyMs });
    const isReady = (host: HostId): boolean =>
      liveHosts(state).includes(host) &&
      volumes.every((one) => standbyRow(state, one, host)?.accepts === primaryCopyOf(state, one)?.since);
    const jobEndedAt = Math.max(
      lastAwaitedJobEnd(state, set),
      ...volumes.map((one) => lastRewindAt(state, one)),
    );
    return {
      volumes,
      to: standbyHosts.filter(isReady),
      everyMs: set.settings.everyMs,
      ...(set.settings.maxPauseMs && { maxPauseMs: set.settings.maxPauseMs }),
      line: volumeLineage(state, volumes),
      ...(jobEndedAt > 0 && { jobEndedAt }),
      ...finalSync(state, volumes, set.settings.maxPauseMs),
      ...(set.users.every(({ service }) => isStopped(service) && !isServiceStopping(state, service)) && {
        isStill: true as const,
      }),
    };
  });
  for (const volume of volumesWithStandbyRows(state)) {
    if (sends.some(({ volumes }) => volumes.includes(volume))) continue;
    if (volumeHome(state, volume) === self && plannedFences(state, [volume], false)[0]) continue;
    writeStandbyRow(state, volume, { plan: null });
    state.standbys.errors.delete(volume);
    state.standbys.warnings.delete(volume);
  }
  return sends.filter(({ to }) => to.length > 0);
}

function finalSync(
  state: State,
  volumes: string[],
  maxPauseMs = 0,
): Pick<StandbySyncPlan, 'finalMarks' | 'maxPauseMs'> {
  const finalMarks = volumes.map((volume) => ownFinalMark(state, volume) ?? null);
  if (finalMarks.every((mark) => mark === null)) return {};
  if (finalMarks.includes(null)) return { finalMarks };
  return { finalMarks, maxPauseMs: Math.max(maxPauseMs, FINAL_PAUSE_MS) };
}

function writePlan(
  state: State,
  volume: string,
  wanted: Pick<StandbyPlan, 'keepers' | 'everyMs' | 'fence'>,
): void {
  const { keepers, everyMs } = wanted;
  const { errors, warnings, tooLong } = state.standbys;
  const before = standbyRow(state, volume, state.self)?.plan;
  const isSame = before && sameValue(before.keepers, keepers) && before.everyMs === everyMs;
  if (!isSame) errors.set(volume, null);
  // After a start the error of the last sync stays, until the next sync has ended.
  const error = errors.has(volume) ? (errors.get(volume) ?? null) : (before?.error ?? null);
  const warning = warnings.has(volume) ? warnings.get(volume) : before?.warning;
  const since = isSame ? before.since : Math.max(0, Math.floor(state.wall));
  if (state.now - (tooLong.get(volume) ?? state.now) >= APART_MS) tooLong.delete(volume);
  writeStandbyRow(state, volume, {
    plan: { ...wanted, since, error, warning, isApart: tooLong.has(volume) || undefined },
  });
  for (const host of keepers.filter((one) => !before?.keepers.includes(one)))
    emitEvent(state, { kind: 'volume.standby', host, detail: volume });
}

/** Notes the end of a sync. The next review writes a row only if the error has changed. */
export function noteStandbySyncEnded(
  state: State,
  { volumes, error, warning, isTooLong }: Extract<Command, { command: 'standbySent' }>,
): void {
  if (isTooLong && volumeSetsOf(state, volumes).length > 1)
    for (const volume of volumes) state.standbys.tooLong.set(volume, state.now);
  for (const volume of volumes) {
    state.standbys.errors.set(volume, error && elideMiddle(error, MAX_STANDBY_TEXT));
    state.standbys.warnings.set(volume, warning && elideMiddle(warning, MAX_STANDBY_TEXT));
  }
}
