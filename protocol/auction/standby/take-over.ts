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
import { recordTakeover } from '../../model/volumes/aside.ts';
import { homeOf, isCreated, lastTakeover, writeHome } from '../../model/volumes/home.ts';
import { lossText, planOf, standbysOf } from '../../model/volumes/standbys.ts';
import { writeTakeover } from '../../model/volumes/takeover.ts';
import { databasesOf } from '../../model/volumes/unnamed.ts';
import { whyNoRoom } from '../placement/volume-users.ts';
import { planRepeats } from './repeat-jobs.ts';
import { isWellOn, setOf, sourceOf, type VolumeSet } from './sets.ts';
import { mergeSets, setsInSamePause } from './together.ts';

/** True if `shoal volume use` with this host means its standby. */
export const hasStandby = (state: State, volume: string, host: HostId): boolean =>
  homeOf(state, volume) !== host && standbysOf(state, volume).some((one) => one.host === host);

export function takeOver(
  state: State,
  { volume, host: name, isAuto = false }: Extract<Command, { command: 'takeOver' }>,
): { notes: string[] } | Failure {
  const host = findHost(state, name);
  if (isFailure(host)) return host;
  const owner = homeOf(state, volume);
  const refusal = refuseTakeover(state, setOf(state, volume), volume, host);
  if (refusal) return refusal;
  const set = takenWith(state, volume, host);
  const away = [...set.volumes, ...set.fixed].filter((one) => homeOf(state, one) !== host);
  const taken = away.filter((one) => hasStandby(state, one, host));
  const standbys = taken.flatMap((one) => standbysOf(state, one).filter((held) => held.host === host));
  const loss = `loses ${lossText(state, volume, Math.max(...standbys.map(({ lostMs }) => lostMs)))}`;
  const from = owner === null ? null : hostName(state, owner);
  for (const one of away) if (!taken.includes(one)) writeHome(state, one, host, false);
  takeOverAndTell(
    state,
    host,
    taken.map((one) => {
      const awaitsLease = isAuto && planOf(state, one)?.fence?.heirs.includes(host);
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
  return { notes: owner === null || isOut(state, owner) ? notes : [...notes, fateOfFormer(state, owner)] };
}

/** The other volumes of the same pause go along if their owner is lost, and this host has them and room for their tasks (rule F9). */
function takenWith(state: State, volume: string, host: HostId): VolumeSet {
  const [own, ...others] = setsInSamePause(state, volume);
  if (liveHosts(state).includes(homeOf(state, volume) ?? '')) return own;
  return others.reduce((all, one) => {
    const more = mergeSets([all, one]);
    return whyNotThere(state, more, volume, host) === null ? more : all;
  }, own);
}

/** Returns the moments between which writes are given up. The row of a current standby has only a limit for its age. */
function spanOf(state: State, volume: string, host: HostId): Span {
  const {
    isCurrent = true,
    takenAt = 0,
    lostMs = 0,
  } = standbysOf(state, volume).find((one) => one.host === host) ?? {};
  const own = host === state.self ? state.standbys.held?.get(volume)?.takenAt : undefined;
  const since = own ?? (isCurrent ? state.wall - lostMs : takenAt);
  return { since, until: isCurrent ? state.wall : takenAt + lostMs };
}

interface Span {
  since: Millis;
  until: Millis;
}

/** Writes the new homes with one stamp, and the records from which the alerts come (rule F10). */
export function takeOverAndTell(
  state: State,
  host: HostId,
  all: readonly (Span & { volume: string; how: Parameters<typeof writeTakeover>[3] })[],
): void {
  const taken = all.map(({ volume, how, since, until }) => {
    const fromId = homeOf(state, volume) ?? '';
    writeTakeover(state, volume, host, how);
    const span = { since: Math.max(0, Math.floor(since)), until: Math.ceil(until) };
    return { volume, stamp: lastTakeover(state, volume), from: hostName(state, fromId), fromId, ...span };
  });
  const isWayBack = all.some(({ how }) => how?.fromAside);
  planRepeats(state, taken, isWayBack);
  for (const one of taken)
    recordTakeover(state, {
      ...one,
      to: hostName(state, host),
      isLossAccepted: false,
      isDataAccepted: false,
    });
}

const fateOfFormer = (state: State, owner: HostId): string =>
  liveHosts(state).includes(owner)
    ? `${hostName(state, owner)} stops its tasks, and sets its data aside`
    : `if tasks are still running on ${hostName(state, owner)}, they keep writing until it learns of the failover; it then stops them, and sets its data aside`;

function refuseTakeover(state: State, set: VolumeSet, volume: string, host: HostId): Failure | null {
  const target = hostName(state, host);
  if (!hasStandby(state, volume, host))
    return failure('NOT_FOUND', `${target} has no standby copy of ${volume}`);
  if (!liveHosts(state).includes(host))
    return failure(
      'UNREACHABLE',
      `${target}, which has the standby copy of ${volume}, is ${hostState(state, host)}`,
    );
  const owner = sourceOf(state, volume)?.host;
  const tasks = set.users.filter(({ service }) => !service.schedule);
  const isWell = (host: HostId): boolean =>
    tasks.every(({ service, slot }) =>
      isAtStop(service)
        ? !hostBody(state, host)?.missingVolumes?.some((one) => set.volumes.includes(one))
        : isWellOn(state, slot, host),
    );
  if (owner && liveHosts(state).includes(owner) && isWell(owner))
    return failure(
      'BUSY',
      `${hostName(state, owner)} is alive and has ${volume}, so a failover would lose writes: \`shoal volume move ${volume} --to ${hostWord(state, host)}\` loses none`,
    );
  const why = whyNotThere(state, set, volume, host);
  return why === null ? null : failure('BAD_REQUEST', why);
}

/** Returns why the tasks of the set could not run on this host after a takeover, or null. */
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
