/** The primary's part: chooses standby hosts for its volumes, and lists the syncs that its agent is to make. */

import type { StandbySend } from '../../base/contract/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { Command } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { shorten } from '../../base/text/shorten.ts';
import { sameValue } from '../../base/wire/same.ts';
import { happened } from '../../membership/verdict/happened.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { isAtStop } from '../../model/services/read.ts';
import { homeOf } from '../../model/volumes/home.ts';
import { lastReturnAt } from '../../model/volumes/returns.ts';
import { standbyRow } from '../../model/volumes/standbys.ts';
import { MAX_WHY, type StandbyPlan } from '../../rows/records/standby.ts';
import { isStopping } from '../start-order/stopping.ts';
import { chooseStandbyHosts } from './choose.ts';
import { fencesFor } from './fence.ts';
import { ownMark } from './final.ts';
import { lastJobEnd } from './repeat-jobs.ts';
import { allAskedVolumes, lineOf, setsOf, sourceOf } from './sets.ts';
import { allCopiedWith } from './together.ts';
import { volumesWithRows, writeOwn } from './write.ts';

/** Volumes whose joint pause was too long are synced separately for this time, and then together again. */
const APART_MS = 3_600_000;
/** The pause allowed for a final sync. It can be long, since all tasks have ended. */
const FINAL_PAUSE_MS = 30_000;

export function planSends(state: State): StandbySend[] {
  const { self } = state;
  const own = allAskedVolumes(state).filter((volume) => homeOf(state, volume) === self);
  const sends = setsOf(state, own, allCopiedWith).flatMap((set) => {
    const volumes = set.volumes.filter((volume) => sourceOf(state, volume)?.host === self);
    if (!set.settings || volumes.length === 0) return [];
    const before = new Set(volumes.flatMap((one) => standbyRow(state, one, self)?.plan?.keepers ?? []));
    const standbyHosts = chooseStandbyHosts(state, set, set.settings, self, [...before].sort());
    const fences = fencesFor(state, volumes, set.settings.isFenced === true);
    for (const [at, volume] of volumes.entries())
      writePlan(state, volume, { keepers: standbyHosts, fence: fences[at], everyMs: set.settings.everyMs });
    const isReady = (host: HostId): boolean =>
      liveHosts(state).includes(host) &&
      volumes.every((one) => standbyRow(state, one, host)?.accepts === sourceOf(state, one)?.since);
    const jobEndedAt = Math.max(lastJobEnd(state, set), ...volumes.map((one) => lastReturnAt(state, one)));
    return {
      volumes,
      to: standbyHosts.filter(isReady),
      everyMs: set.settings.everyMs,
      ...(set.settings.maxPauseMs && { maxPauseMs: set.settings.maxPauseMs }),
      line: lineOf(state, volumes),
      ...(jobEndedAt > 0 && { jobEndedAt }),
      ...finalSync(state, volumes, set.settings.maxPauseMs),
      ...(set.users.every(({ service }) => isAtStop(service) && !isStopping(state, service)) && {
        isStill: true as const,
      }),
    };
  });
  for (const volume of volumesWithRows(state)) {
    if (sends.some(({ volumes }) => volumes.includes(volume))) continue;
    if (homeOf(state, volume) === self && fencesFor(state, [volume], false)[0]) continue;
    writeOwn(state, volume, { plan: null });
    state.standbys.errors.delete(volume);
    state.standbys.warnings.delete(volume);
  }
  return sends.filter(({ to }) => to.length > 0);
}

function finalSync(
  state: State,
  volumes: string[],
  maxPauseMs = 0,
): Pick<StandbySend, 'finalMarks' | 'maxPauseMs'> {
  const finalMarks = volumes.map((volume) => ownMark(state, volume) ?? null);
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
  writeOwn(state, volume, {
    plan: { ...wanted, since, error, warning, isApart: tooLong.has(volume) || undefined },
  });
  for (const host of keepers.filter((one) => !before?.keepers.includes(one)))
    happened(state, { kind: 'volume.standby', host, detail: volume });
}

/** Notes the end of a sync. The next review writes a row only if the error has changed. */
export function noteSent(
  state: State,
  { volumes, error, warning, isTooLong }: Extract<Command, { command: 'standbySent' }>,
): void {
  if (isTooLong && setsOf(state, volumes).length > 1)
    for (const volume of volumes) state.standbys.tooLong.set(volume, state.now);
  for (const volume of volumes) {
    state.standbys.errors.set(volume, error && shorten(error, MAX_WHY));
    state.standbys.warnings.set(volume, warning && shorten(warning, MAX_WHY));
  }
}
