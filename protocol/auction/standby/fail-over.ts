/** Makes a standby the data of its volumes (rule F4). */

import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import { failoverOf } from '../../base/formats/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { Command } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { happened } from '../../membership/verdict/happened.ts';
import { hostBody, hostName, hostState, hostWord, liveHosts } from '../../membership/verdict/view.ts';
import { findHost, isFailure } from '../../model/services/find.ts';
import { isAtStop } from '../../model/services/read.ts';
import { forgetAdvice, isOut } from '../../model/volumes/advice.ts';
import { databasesOf } from '../../model/volumes/anonymous.ts';
import { recordFailover } from '../../model/volumes/aside.ts';
import { failoverCommand, failoverNameOf } from '../../model/volumes/failover-name.ts';
import { heirsAtHome, isFencedAgainst } from '../../model/volumes/fenced.ts';
import { handoverOf, whyTwoWriters, writerOf } from '../../model/volumes/handover.ts';
import { homeOf, isCreated, lastFailover, writeHome } from '../../model/volumes/home.ts';
import { isLostHost, lossText, standbysOf } from '../../model/volumes/standbys.ts';
import { writeFailover } from '../../model/volumes/volume-failover.ts';
import { whyNoRoom } from '../placement/volume-users.ts';
import { isClear } from './lease.ts';
import { planRepeats } from './repeat-jobs.ts';
import { isWellOn, setOf, sourceOf, type VolumeSet } from './sets.ts';
import { isOfFormerData } from './standby-host.ts';
import { mergeSets, setsInSamePause } from './together.ts';

/** True if `shoal volume use` with this host means its standby. */
export const hasStandby = (state: State, volume: string, host: HostId): boolean =>
  homeOf(state, volume) !== host && standbysOf(state, volume).some((one) => one.host === host);

export function failOver(
  state: State,
  { volume, host: name, isAuto = false, isForced = false }: Extract<Command, { command: 'takeOver' }>,
): { notes: string[] } | Failure {
  const host = findHost(state, name);
  if (isFailure(host)) return host;
  const primary = homeOf(state, volume);
  const refusal = refuseFailover(state, setOf(state, volume), volume, host);
  if (refusal) return refusal;
  const set = takenWith(state, volume, host);
  const unsafe = isAuto || isForced ? null : refuseUnsafe(state, set, volume, host);
  if (unsafe) return unsafe;
  const away = [...set.volumes, ...set.fixed].filter((one) => homeOf(state, one) !== host);
  const taken = away.filter((one) => hasStandby(state, one, host));
  const standbys = taken.flatMap((one) => standbysOf(state, one).filter((held) => held.host === host));
  const loss = `loses ${lossText(state, volume, Math.max(...standbys.map(({ lostMs }) => lostMs)))}`;
  const from = primary === null ? null : hostName(state, primary);
  const fate = primary === null || isOut(state, primary) ? null : handoverOf(state, volume, host).text;
  for (const one of away) if (!taken.includes(one)) writeHome(state, one, host, false);
  failOverAndTell(
    state,
    host,
    taken.map((one) => {
      const awaitsLease = isAuto ? heirsAtHome(state, one).includes(host) : doesFenceHold(state, one, host);
      return { volume: one, ...spanOf(state, one, host), how: awaitsLease ? { awaitsLease } : {} };
    }),
  );
  const cause = `${isAuto ? `\`failover: ${failoverOf(set.settings)}\`` : 'that'} ${loss}`;
  for (const detail of taken)
    happened(state, { kind: 'volume.taken-over', host, from, detail, cause, by: isAuto ? null : state.self });
  const notes = [
    `${taken.join(', ')} ${taken.length > 1 ? 'fail' : 'fails'} over to the standby copy on ${hostName(state, host)}, which ${loss}`,
    ...new Set(standbys.flatMap(({ fault }) => fault ?? [])),
  ];
  return { notes: fate === null ? notes : [...notes, fate] };
}

/** Returns the set that fails over. Sets synced with it are included if their primary is lost, and this host has their standbys and capacity for their tasks (rule F9). */
function takenWith(state: State, volume: string, host: HostId): VolumeSet {
  const [own, ...others] = setsInSamePause(state, volume);
  if (liveHosts(state).includes(homeOf(state, volume) ?? '')) return own;
  return others.reduce((all, one) => {
    const more = mergeSets([all, one]);
    return whyNotThere(state, more, volume, host) === null ? more : all;
  }, own);
}

/** Returns the time span whose writes the failover loses. The row of a current standby gives only an upper limit for its age. */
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
export function failOverAndTell(
  state: State,
  host: HostId,
  all: readonly (Span & { volume: string; how: Parameters<typeof writeFailover>[3] })[],
): void {
  const taken = all.map(({ volume, how, since, until, finalMark }) => {
    const fromId = homeOf(state, volume) ?? '';
    writeFailover(state, volume, host, how);
    const span = { since: Math.max(0, Math.floor(since)), until: Math.ceil(until), finalMark };
    const about = { stack: failoverNameOf(state, volume), isUndo: how?.fromAside !== undefined };
    return {
      volume,
      stamp: lastFailover(state, volume),
      from: hostName(state, fromId),
      fromId,
      ...span,
      ...about,
    };
  });
  const isWayBack = all.some(({ how }) => how?.fromAside);
  planRepeats(state, taken, isWayBack);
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

/** True if only the standby host may write this failover, once the lease of the lost primary has expired (rule D29). */
export const isForStandbyHost = (state: State, volume: string, host: HostId): boolean =>
  doesFenceHold(state, volume, host) && isLostHost(state, homeOf(state, volume) ?? host);

export const forcedText = (state: State, why: string, host: HostId): string =>
  `${why}. If both hosts accept writes, ${hostName(state, host)} wins, and the writes of the other host are set aside`;

/** Returns why a failover of the set by this host needs `--force`, or null (rule D30). */
export function whyForceIsNeeded(state: State, set: VolumeSet, host: HostId): string | null {
  const volumes = set.volumes.filter((volume) => hasStandby(state, volume, host));
  const why = whyTwoWriters(state, volumes, host);
  if (why !== null) return forcedText(state, why, host);
  const [volume = ''] = volumes;
  const primary = homeOf(state, volume);
  if (primary === null || !liveHosts(state).includes(primary)) return null;
  const [writer] = set.volumes.flatMap((one) => writerOf(state, one) ?? []);
  if (!writer) return null;
  return `${writer.name} still runs on ${hostName(state, primary)} and may accept writes, which a failover loses: \`shoal volume move ${volume} --to ${hostWord(state, host)}\` loses none`;
}

function refuseUnsafe(state: State, set: VolumeSet, volume: string, host: HostId): Failure | null {
  const danger = whyForceIsNeeded(state, set, host);
  if (danger !== null)
    return failure(
      'BUSY',
      `${danger}. Only \`${failoverCommand(state, volume)}\` with --force takes that risk`,
    );
  const fenced = set.volumes.filter(
    (one) => hasStandby(state, one, host) && isForStandbyHost(state, one, host),
  );
  if (fenced.every((one) => host === state.self && isClear(state, one))) return null;
  const primary = hostName(state, homeOf(state, volume) ?? host);
  return failure(
    'BUSY',
    `${primary} may not have paused its tasks yet: try again in a moment`,
    'still-leased',
  );
}

/** True if the primary is alive and all tasks of the set are healthy there. For a stopped service it is enough that the data is there. */
export function isWellAtHome(state: State, set: VolumeSet, volume: string): boolean {
  const primary = sourceOf(state, volume)?.host;
  if (primary === undefined || !liveHosts(state).includes(primary)) return false;
  const isMissing = hostBody(state, primary)?.missingVolumes?.some((one) => set.volumes.includes(one));
  const tasks = set.users.filter(({ service }) => !service.schedule);
  return tasks.every(({ service, slot }) =>
    isAtStop(service) ? !isMissing : isWellOn(state, slot, primary),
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
  const primary = homeOf(state, volume);
  if (primary && isWellAtHome(state, set, volume))
    return failure(
      'BUSY',
      `${hostName(state, primary)} is alive and has ${volume}, so a failover would lose writes: \`shoal volume move ${volume} --to ${hostWord(state, host)}\` loses none`,
    );
  const outdated = set.volumes.find((one) => isOfFormerData(state, one, host));
  if (outdated !== undefined && primary && liveHosts(state).includes(primary))
    return failure(
      'BUSY',
      `the standby copy on ${target} was not made from the present data of ${outdated}: try again when \`shoal volume ls\` shows a new standby`,
    );
  const why = whyNotThere(state, set, volume, host);
  return why === null ? null : failure('BAD_REQUEST', why);
}

/** Returns why the tasks of the set could not run on this host after a failover, or null. */
export function whyNotThere(state: State, set: VolumeSet, volume: string, host: HostId): string | null {
  for (const one of [...set.volumes, ...set.fixed]) {
    const home = homeOf(state, one);
    if (home === null || home === host || !isCreated(state, one) || hasStandby(state, one, host)) continue;
    return `the tasks that use ${volume} also need ${one}, and ${hostName(state, host)} has no standby copy of it: \`shoal volume forget ${one} --host ${hostWord(state, home)}\` lets that volume start empty`;
  }
  const [database] = set.users
    .flatMap(({ slot }) => databasesOf(state, slot))
    .filter((one) => one.host !== host);
  if (database)
    return `${database.task} keeps its database in ${database.path}, which is an anonymous volume and has no standby: ${forgetAdvice(state, database.volume, database.host)}`;
  return whyNoRoom(state, host, set.users);
}
