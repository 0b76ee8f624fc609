/** Makes a standby the data of its volumes (rule F4). */

import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import { failoverModeOf } from '../../base/formats/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { Command } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import type { Millis } from '../../base/time.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { hostArgument, hostBody, hostName, hostState, liveHosts } from '../../membership/verdict/view.ts';
import { findHost, isFailure } from '../../model/services/find.ts';
import { isStopped } from '../../model/services/read.ts';
import { forgetVolumeAdvice, isHostGone } from '../../model/volumes/advice.ts';
import { holdsDatabase } from '../../model/volumes/anonymous.ts';
import { recordFailover } from '../../model/volumes/aside.ts';
import { failoverArgOfVolume, failoverCommand } from '../../model/volumes/failover-name.ts';
import { fenceSuccessors, isFencedAgainst } from '../../model/volumes/fenced.ts';
import { handoverWriteRisk, whyTwoWriters, writingServiceOf } from '../../model/volumes/handover.ts';
import { lastFailoverStamp, volumeExists, volumeHome, writeHome } from '../../model/volumes/home.ts';
import { lostWritesText, standbysOf } from '../../model/volumes/standbys.ts';
import { writeFailover } from '../../model/volumes/volume-failover.ts';
import { whyCannotRunVolumeTasks } from '../placement/volume-users.ts';
import { anonymousDataOfSet, giveUpAnonymousData } from './give-up.ts';
import { haveOtherLeasesExpired } from './lease.ts';
import { orderJobReruns } from './repeat-jobs.ts';
import { isTaskHealthyOn, primaryCopyOf, type VolumeSet, volumeSetOf } from './sets.ts';
import { isStandbySuperseded } from './standby-host.ts';
import { mergeVolumeSets, setsSyncedTogether } from './together.ts';

/** True if `shoal volume use` with this host means its standby. */
export const hasStandby = (state: State, volume: string, host: HostId): boolean =>
  volumeHome(state, volume) !== host && standbysOf(state, volume).some((one) => one.host === host);

export function failOver(
  state: State,
  {
    volume,
    host: name,
    isAuto = false,
    isForced = false,
    spared = [],
  }: Extract<Command, { command: 'takeOver' }>,
): { notes: string[] } | Failure {
  const host = findHost(state, name);
  if (isFailure(host)) return host;
  const primary = volumeHome(state, volume);
  const refusal = refuseFailover(state, volumeSetOf(state, volume), volume, host);
  if (refusal) return refusal;
  const set = takenWith(state, volume, host, spared);
  const unsafe = isAuto || isForced ? null : refuseUnsafe(state, set, volume, host);
  if (unsafe) return unsafe;
  const away = [...set.volumes, ...set.fixed].filter((one) => volumeHome(state, one) !== host);
  const taken = away.filter((one) => hasStandby(state, one, host));
  const standbys = taken.flatMap((one) => standbysOf(state, one).filter((held) => held.host === host));
  const loss = `loses ${lostWritesText(state, volume, Math.max(...standbys.map(({ lostMs }) => lostMs)))}`;
  const from = primary === null ? null : hostName(state, primary);
  const fate =
    primary === null || isHostGone(state, primary) ? null : handoverWriteRisk(state, volume, host).text;
  const emptied = primary === null ? [] : giveUpAnonymousData(state, set, primary, spared);
  for (const one of away) if (!taken.includes(one)) writeHome(state, one, host, false);
  writeFailovers(
    state,
    host,
    taken.map((one) => {
      const awaitsLease = isAuto
        ? fenceSuccessors(state, one).includes(host)
        : doesFenceHold(state, one, host);
      return { volume: one, ...spanOf(state, one, host), how: awaitsLease ? { awaitsLease } : {} };
    }),
  );
  const cause = `${isAuto ? `\`failover: ${failoverModeOf(set.settings)}\`` : 'that'} ${loss}`;
  for (const detail of taken)
    emitEvent(state, {
      kind: 'volume.taken-over',
      host,
      from,
      detail,
      cause,
      by: isAuto ? null : state.self,
    });
  const notes = [
    `${taken.join(', ')} ${taken.length > 1 ? 'fail' : 'fails'} over to the standby copy on ${hostName(state, host)}, which ${loss}`,
    ...new Set(standbys.flatMap(({ fault }) => fault ?? [])),
    ...emptied,
  ];
  return { notes: fate === null ? notes : [...notes, fate] };
}

/**
 * Returns the set that fails over. Sets synced with it are included if their primary is lost, and this host
 * has their standbys and capacity for their tasks (rule F9).
 */
function takenWith(state: State, volume: string, host: HostId, spared: readonly string[]): VolumeSet {
  const [own, ...others] = setsSyncedTogether(state, volume);
  if (liveHosts(state).includes(volumeHome(state, volume) ?? '')) return own;
  return others.reduce((all, one) => {
    const names = [...one.volumes, ...anonymousDataOfSet(state, one).map((data) => data.volume)];
    if (names.some((name) => spared.includes(name))) return all;
    const more = mergeVolumeSets([all, one]);
    return whyNoFailover(state, more, volume, host) === null ? more : all;
  }, own);
}

/**
 * Returns the time span whose writes the failover loses. The row of a current standby gives only an upper
 * limit for its age.
 */
function spanOf(state: State, volume: string, host: HostId): Span {
  const {
    isCurrent = true,
    takenAt = 0,
    lostMs = 0,
    isFinal = false,
    finalMark = undefined,
  } = standbysOf(state, volume).find((one) => one.host === host) ?? {};
  const own = host === state.self ? state.standbys.held?.get(volume)?.takenAt : undefined;
  if (isFinal) return { since: own ?? takenAt, until: own ?? takenAt, finalMark };
  const since = own ?? (isCurrent ? state.wall - lostMs : takenAt);
  return { since, until: isCurrent ? state.wall : takenAt + lostMs };
}

interface Span {
  since: Millis;
  until: Millis;
  /** set if the standby is final, so that no write is given up (rule D42) */
  finalMark?: number | undefined;
}

/** Writes the new homes with one stamp, and the records from which the alerts come (rule F10). */
export function writeFailovers(
  state: State,
  host: HostId,
  all: readonly (Span & { volume: string; how: Parameters<typeof writeFailover>[3] })[],
): void {
  const taken = all.map(({ volume, how, since, until, finalMark }) => {
    const fromId = volumeHome(state, volume) ?? '';
    writeFailover(state, volume, host, how);
    const span = { since: Math.max(0, Math.floor(since)), until: Math.ceil(until), finalMark };
    const about = { stack: failoverArgOfVolume(state, volume), isUndo: how?.fromAside !== undefined };
    return {
      volume,
      stamp: lastFailoverStamp(state, volume),
      from: hostName(state, fromId),
      fromId,
      ...span,
      ...about,
    };
  });
  const isWayBack = all.some(({ how }) => how?.fromAside);
  orderJobReruns(state, taken, isWayBack);
  for (const one of taken)
    recordFailover(state, {
      ...one,
      to: hostName(state, host),
      // An operator who undoes a failover has accepted that loss. A primary that is away may still add to it.
      isLossAccepted: one.isUndo || one.finalMark !== undefined,
      isDataAccepted: one.isUndo && liveHosts(state).includes(one.fromId),
    });
}

export const doesFenceHold = (state: State, volume: string, host: HostId): boolean =>
  isFencedAgainst(state, volume, host) && whyTwoWriters(state, [volume], host) === null;

/**
 * True if only the standby host may write this failover, once the lease of the lost primary has expired
 * (rule D29).
 */
export const mustStandbyHostFailOver = (state: State, volume: string, host: HostId): boolean =>
  doesFenceHold(state, volume, host) && isLostHost(state, volumeHome(state, volume) ?? host);

export const forcedFailoverWarning = (state: State, why: string, host: HostId): string =>
  `${why}. If both hosts accept writes, ${hostName(state, host)} wins, and the writes of the other host are set aside`;

/** Returns why a failover of the set by this host needs `--force`, or null (rule D30). */
export function whyForceIsNeeded(state: State, set: VolumeSet, host: HostId): string | null {
  const volumes = set.volumes.filter((volume) => hasStandby(state, volume, host));
  const why = whyTwoWriters(state, volumes, host);
  if (why !== null) return forcedFailoverWarning(state, why, host);
  const [volume = ''] = volumes;
  const primary = volumeHome(state, volume);
  if (primary === null || !liveHosts(state).includes(primary)) return null;
  const [writer] = set.volumes.flatMap((one) => writingServiceOf(state, one) ?? []);
  if (!writer) return null;
  return `${writer.name} still runs on ${hostName(state, primary)} and may accept writes, which a failover loses: \`${shoalCommand('volume', 'move', volume, '--to', hostArgument(state, host))}\` loses none`;
}

function refuseUnsafe(state: State, set: VolumeSet, volume: string, host: HostId): Failure | null {
  const danger = whyForceIsNeeded(state, set, host);
  if (danger !== null)
    return failure(
      'BUSY',
      `${danger}. Only \`${failoverCommand(state, volume)}\` with --force takes that risk`,
    );
  const fenced = set.volumes.filter(
    (one) => hasStandby(state, one, host) && mustStandbyHostFailOver(state, one, host),
  );
  if (fenced.every((one) => host === state.self && haveOtherLeasesExpired(state, one))) return null;
  const primary = hostName(state, volumeHome(state, volume) ?? host);
  return failure(
    'BUSY',
    `${primary} may not have paused its tasks yet: try again in a moment`,
    'still-leased',
  );
}

/**
 * True if the primary is alive and all tasks of the set are healthy there. For a stopped service it is enough
 * that the data is there.
 */
export function isHealthyOnPrimary(state: State, set: VolumeSet, volume: string): boolean {
  const primary = primaryCopyOf(state, volume)?.host;
  if (primary === undefined || !liveHosts(state).includes(primary)) return false;
  const isMissing = hostBody(state, primary)?.missingVolumes?.some((one) => set.volumes.includes(one));
  const tasks = set.users.filter(({ service }) => !service.schedule);
  return tasks.every(({ service, slot }) =>
    isStopped(service) ? !isMissing : isTaskHealthyOn(state, slot, primary),
  );
}

export function refuseFailover(state: State, set: VolumeSet, volume: string, host: HostId): Failure | null {
  const target = hostName(state, host);
  if (!hasStandby(state, volume, host))
    return failure('NOT_FOUND', `${target} has no standby copy of ${volume}`);
  if (!liveHosts(state).includes(host))
    return failure(
      'UNREACHABLE',
      `${target}, which has the standby copy of ${volume}, is ${hostState(state, host)}`,
    );
  const primary = volumeHome(state, volume);
  if (primary && isHealthyOnPrimary(state, set, volume))
    return failure(
      'BUSY',
      `${hostName(state, primary)} is alive and has ${volume}, so a failover would lose writes: \`${shoalCommand('volume', 'move', volume, '--to', hostArgument(state, host))}\` loses none`,
    );
  const outdated = set.volumes.find((one) => isStandbySuperseded(state, one, host));
  if (outdated !== undefined && primary && liveHosts(state).includes(primary))
    return failure(
      'BUSY',
      `the standby copy on ${target} was not made from the present data of ${outdated}: try again when \`shoal volume ls\` shows a new standby`,
    );
  const why = whyNoFailover(state, set, volume, host);
  return why === null ? null : failure('BAD_REQUEST', why);
}

/** Returns why the tasks of the set could not run on this host after a failover, or null. */
export function whyNoFailover(state: State, set: VolumeSet, volume: string, host: HostId): string | null {
  for (const one of [...set.volumes, ...set.fixed]) {
    const home = volumeHome(state, one);
    if (home === null || home === host || !volumeExists(state, one) || hasStandby(state, one, host)) continue;
    return `the tasks that use ${volume} also need ${one}, and ${hostName(state, host)} has no standby copy of it: \`${shoalCommand('volume', 'forget', one, '--host', hostArgument(state, home))}\` lets that volume start empty`;
  }
  const database = anonymousDataOfSet(state, set).find((one) => one.host !== host && holdsDatabase(one));
  if (database)
    return `${database.task} keeps its database in ${database.path}, which is an anonymous volume and has no standby: ${forgetVolumeAdvice(state, database.volume, database.host)}`;
  return whyCannotRunVolumeTasks(state, host, set.users);
}
