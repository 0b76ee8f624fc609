/**
 * Carries out the decisions about data that a failover or a restore has given up: to accept that, or to go
 * back to it (rule F10).
 */

import { whyCannotRunVolumeTasks } from '../../../auction/placement/volume-users.ts';
import { doesFenceHold, writeFailovers } from '../../../auction/standby/fail-over.ts';
import { recordVolumeRewinds } from '../../../auction/standby/older-data.ts';
import { volumeSetOf } from '../../../auction/standby/sets.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { ConfirmOption } from '../../../base/contract/findings.ts';
import { question, refuseUnconfirmed } from '../../../base/failures/consent.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { formatUtc, saveBeforeDeleteAdvice } from '../../../base/words/volume-info.ts';
import { isLostHost } from '../../../membership/verdict/lost.ts';
import { emitEvent } from '../../../membership/verdict/mesh-event.ts';
import {
  hostArgument,
  hostName,
  hostState,
  liveHosts,
  presentHosts,
} from '../../../membership/verdict/view.ts';
import { abandonedWritesOf, closeAbandonedWrites } from '../../../model/volumes/abandoned.ts';
import {
  closeFailovers,
  closeFailoversOf,
  copyBackAdvice,
  openVolumeFailovers,
  type SetAsideVolume,
  setAsideVolumeNamed,
  setAsideVolumes,
} from '../../../model/volumes/aside.ts';
import { isFencedAgainst, seesLiveMajority } from '../../../model/volumes/fenced.ts';
import { handoverWarnings, repairOrRemoveAdvice, whyTwoWriters } from '../../../model/volumes/handover.ts';
import { isCopySuperseded, volumeExists, volumeHome } from '../../../model/volumes/home.ts';
import { isOnEachHost } from '../../../model/volumes/known.ts';
import { servicesUsingVolume } from '../../../model/volumes/of-slot.ts';
import { hasLostHome } from '../../../model/volumes/recoveries.ts';
import { failoverAdvice, standbyRow } from '../../../model/volumes/standbys.ts';
import { mustInstallStandby } from '../../../model/volumes/volume-failover.ts';
import {
  partialRevertWarnings,
  setAsideOriginAndTime,
  volumesSetAsideWith,
} from '../../../model/volumes/way-back.ts';
import { volumeRowId } from '../../../rows/records/volume.ts';
import { writeRow } from '../../../rows/records/write.ts';
import { olderDataWarnings } from '../../../views/queries/lost-jobs.ts';
import { requestFreshBackups } from './renew-backups.ts';
import { reachableHome } from './volumes.ts';

/** `name`: a volume that has failed over or lost writes, or the set-aside volume of its former primary. */
export function acceptVolumeFailover(state: State, name: string): { notes: string[] } | Failure {
  const open = openVolumeFailovers(state).filter(({ volume, aside }) => [volume, aside?.name].includes(name));
  const lost = abandonedWritesOf(state, name);
  if (open.length + lost.length === 0)
    return failure(
      'NOT_FOUND',
      `${name} has no failover to accept: \`shoal alerts\` lists the failovers that are not accepted yet`,
    );
  closeFailovers(state, open);
  closeAbandonedWrites(state, name);
  const notes = open.map(({ aside, from }) =>
    aside
      ? `${aside.name} uses disk space on ${from}, and ${saveBeforeDeleteAdvice(aside.name, from)}`
      : `if ${from} returns, its data is set aside, and you get an alert if it has later writes`,
  );
  for (const { keptIn, host } of lost)
    notes.push(
      `${keptIn} on ${hostName(state, host)} ${saveBeforeDeleteAdvice(keptIn, hostArgument(state, host))}`,
    );
  return { notes };
}

/** `going`: all volumes that go back to that host together. */
export function whyNotRevertible(
  state: State,
  going: readonly string[],
  { name, of, host }: SetAsideVolume,
): string | null {
  const there = hostName(state, host);
  if (hostState(state, host) !== 'alive') return `${there}, which has ${name}, is ${hostState(state, host)}`;
  const [user] = servicesUsingVolume(state, name);
  if (user) return `${user.name} uses ${name}: remove that service first`;
  if (isOnEachHost(state, of)) return `each host has its own ${of}: ${copyBackAdvice(name, of, there)}`;
  const home = volumeHome(state, of);
  if (isCopySuperseded(state, of, host) || (home !== null && mustInstallStandby(state, of, home)))
    return `the failover of ${of} is not complete on both hosts: try again in a moment`;
  const { volumes, fixed, users } = volumeSetOf(state, of);
  const apart = [...volumes, ...fixed].find(
    (one) => !going.includes(one) && volumeExists(state, one) && volumeHome(state, one) !== host,
  );
  if (apart !== undefined)
    return `the tasks of ${of} also need ${apart}: run \`${shoalCommand('volume', 'move', apart, '--to', hostArgument(state, host))}\` first`;
  return whyCannotRunVolumeTasks(state, host, users);
}

/**
 * Makes a set-aside volume the data of its original again, by a failover. So the present data is set aside in
 * turn.
 */
export function revertToSetAside(
  state: State,
  { volume: name, only, confirm }: { volume: string; only?: string[] } & ConfirmOption,
): { volumes: string[]; host: string; notes: string[] } | Failure {
  const first = setAsideVolumeNamed(state, name);
  if (!first || first.isGone) {
    const [own] = setAsideVolumes(state)
      .filter(({ of, isGone }) => of === name && !isGone)
      .reverse();
    const advice = own
      ? `specify one, such as ${own.name}`
      : `\`${shoalCommand('volume', 'backup', name)}\` and \`shoal volume restore\` copy its files`;
    return failure(
      'NOT_FOUND',
      `${name} is not a volume that this version of shoal has set aside: ${advice}`,
    );
  }
  const all = volumesSetAsideWith(state, first).filter((one) => only?.includes(one.name) ?? true);
  const volumes = all.map(({ of }) => of).sort();
  const [why] = all.flatMap((one) => whyNotRevertible(state, volumes, one) ?? []);
  if (why !== undefined) return failure('BUSY', why);
  const warnings = [
    ...new Set(all.flatMap(({ of, host }) => handoverWarnings(state, [of], host))),
    ...partialRevertWarnings(state, volumes),
    ...olderDataWarnings(state, all.map(setAsideOriginAndTime)),
  ];
  const since = formatUtc(first.at);
  const loss = [`this takes ${volumes.join(', ')} back to ${since}`, ...warnings].join('; ');
  const asked = question('older-data', { type: 'volume', name }, `${loss}. The later writes are set aside`);
  const isLive = volumes.some((volume) => reachableHome(state, volume) !== null);
  const refusal = refuseTwoWriters(state, all) ?? refuseUnconfirmed(isLive ? [asked] : [], confirm);
  if (refusal) return refusal;
  const notes = [
    `the data with the writes since ${since} is now set aside as a separate volume, which \`shoal volume ls --all\` shows`,
    ...warnings,
  ];
  const byHost = Map.groupBy(all, ({ host }) => host);
  for (const ofHost of byHost.values()) failOverWith(state, ofHost);
  return { volumes, host: [...byHost.keys()].map((host) => hostName(state, host)).join(' and '), notes };
}

/** A volume, and the host that is to become its primary. */
type Target = Pick<SetAsideVolume, 'of' | 'host'>;

export function refuseTwoWriters(state: State, all: readonly Target[]): Failure | null {
  for (const aside of all) {
    const unsafe = whyTwoWriters(state, [aside.of], aside.host);
    if (unsafe !== null) return failure('BUSY', `${unsafe}: ${wayOut(state, aside)}`);
  }
  return null;
}

function wayOut(state: State, { of, host }: Target): string {
  const silent = presentHosts(state).filter((one) => !liveHosts(state).includes(one));
  if (isFencedAgainst(state, of, host) && !seesLiveMajority(state))
    return repairOrRemoveAdvice(state, silent);
  const primary = volumeHome(state, of) ?? host;
  if (!isLostHost(state, primary)) return repairOrRemoveAdvice(state, [primary]);
  // The fence of a lost primary holds only for its successors, and removing the host does not change that.
  const advice = failoverAdvice(state, of) ?? '`shoal status` lists your options';
  return `first give ${of} a working primary; ${advice}`;
}

/**
 * Fails over to set-aside volumes of one host, and closes the earlier failovers. The fence holds here too
 * (rule D31).
 */
export function failOverToSetAside(
  state: State,
  all: readonly SetAsideVolume[],
  isForced: boolean,
): Failure | null {
  const { host } = all[0]!;
  if (all.some((one) => one.host !== host))
    return failure(
      'BUSY',
      `${all.map(({ name }) => name).join(', ')} are on different hosts: move them to one host first`,
    );
  const refusal = isForced ? null : refuseTwoWriters(state, all);
  if (!refusal) failOverWith(state, all);
  return refusal;
}

function failOverWith(state: State, all: readonly SetAsideVolume[]): void {
  const { host } = all[0]!;
  recordVolumeRewinds(state, all.map(setAsideOriginAndTime));
  const volumes = all.map(({ of }) => of);
  requestFreshBackups(state, volumes);
  closeFailoversOf(state, volumes);
  for (const { name: fromAside, of } of all) {
    const from = hostName(state, volumeHome(state, of) ?? host);
    // Hosts only examine the failovers of volumes that have a standby row.
    if (!standbyRow(state, of, state.self))
      writeRow(state, 'standby', volumeRowId(of), state.self, { plan: null, accepts: null, held: null });
    emitEvent(state, {
      kind: 'volume.reverted',
      host,
      from,
      detail: of,
      cause: `it was the volume ${fromAside}`,
      by: state.self,
    });
  }
  const taken = all.map((one) => {
    const fromAside = one.name;
    const how = doesFenceHold(state, one.of, host) ? { fromAside, awaitsLease: true } : { fromAside };
    const back = setAsideOriginAndTime(one);
    // An alert names all later writes of a lost host, once it has returned with them (rule D28).
    return { ...back, until: hasLostHome(state, one.of) ? back.since : state.wall, how };
  });
  writeFailovers(state, host, taken);
}
