/** Carries out operators' decisions about the copies of a volume (rules D3, D5). */

import { tasksMovingWith } from '../../../auction/placement/volume-users.ts';
import { whyUnfitAsStandby } from '../../../auction/standby/choose.ts';
import { recordLostJobWork } from '../../../auction/standby/older-data.ts';
import { volumeSetOf } from '../../../auction/standby/sets.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { Finding } from '../../../base/contract/findings.ts';
import { question, refuseUnconfirmed } from '../../../base/failures/consent.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { HostId } from '../../../base/identity.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { saveBeforeDeleteAdvice } from '../../../base/words/volume-info.ts';
import { hostArgument, hostName, hostState } from '../../../membership/verdict/view.ts';
import { findHost, isFailure, notFound } from '../../../model/services/find.ts';
import { closeAbandonedWrites, recordAbandonedCopy } from '../../../model/volumes/abandoned.ts';
import { fallbackCopyHost, hostArgForCopy, isHostGone } from '../../../model/volumes/advice.ts';
import { hasTaskLeftVolume } from '../../../model/volumes/anonymous.ts';
import { closeFailoversOf } from '../../../model/volumes/aside.ts';
import {
  copiesOf,
  copyHostsOf,
  giveUpCopy,
  homeWithData,
  mayCopyHaveDiverged,
  volumeExists,
  volumeHome,
  writeHome,
} from '../../../model/volumes/home.ts';
import { isOnEachHost } from '../../../model/volumes/known.ts';
import { giveUpLostVolume, lostHostName } from '../../../model/volumes/lost.ts';
import { anonymousUseOf, isRemoteVolume, volumeLabel } from '../../../model/volumes/of-slot.ts';
import { copyCurrentUntil } from '../../../model/volumes/recoveries.ts';
import { writeSavedSharing } from '../../../model/volumes/sharing.ts';
import { failoverAdvice } from '../../../model/volumes/standbys.ts';
import { isFailingOver } from '../../../model/volumes/volume-failover.ts';
import { isRemovedHost } from '../../../rows/records/merge.ts';
import { rowIds } from '../../../rows/records/table.ts';
import { isVolumeName, volumeNameOfRowId } from '../../../rows/records/volume.ts';

type CommandOf<C extends Command['command']> = Extract<Command, { command: C }>;

/** A task does not return to an anonymous volume that it has left (rule D19). */
function refuseLeftVolume(state: State, volume: string): Failure | null {
  const use = anonymousUseOf(state, volume);
  if (!use || !hasTaskLeftVolume(state, use)) return null;
  const advice = `mount it with \`data:${use.path}\`, and write \`data: {external: true, name: ${volume}}\` under the top-level volumes`;
  return failure('BAD_REQUEST', `${use.task} has gone on without this volume at ${use.path}: ${advice}`);
}

/** Makes one host's copy the volume that tasks use. Other copies stay as they are. */
export function useVolumeCopy(
  state: State,
  { volume, host: name, isThere, isShared, isImplied, dataAt, along = [], confirm }: CommandOf<'useVolume'>,
): Failure | null {
  const host = findHost(state, name);
  if (isFailure(host)) return host;
  if (!isVolumeName(volume)) return failure('BAD_REQUEST', `'${volume}' is not a valid volume name`);
  const left = isImplied ? null : refuseLeftVolume(state, volume);
  if (left) return left;
  // A repeated command would end the failover, and start the task on an older copy or an empty volume there.
  if (isFailingOver(state, volume, host))
    return failure(
      'BUSY',
      `${volume} is already failing over to ${hostName(state, host)}: \`shoal ps\` shows what its task is waiting for`,
    );
  const isReached = isRemoteVolume(state, volume) && hostState(state, host) === 'alive';
  if (!isThere && !isReached && !holders(state, volume).includes(host))
    return failure(
      'UNREACHABLE',
      `${hostName(state, host)} does not answer, and is not known to have ${volume}`,
    );
  const volumes = [volume, ...along];
  const questions = volumes.flatMap((one) => switchQuestions(state, one, host));
  const refusal = isImplied ? null : refuseUnconfirmed(questions, confirm);
  if (refusal) return refusal;
  for (const one of volumes) {
    if (!isImplied) closeAbandonedWrites(state, one, host);
    if (volumeHome(state, one) !== host) {
      closeFailoversOf(state, [one]);
      recordAbandonedCopy(state, one, dataAt);
      // A restore records the age of its data itself, and the age of an unrecorded copy is unknown.
      if (!isImplied && holders(state, one).includes(host)) noteSwitch(state, one, host);
    }
    writeHome(state, one, host, true, { isByOperator: true });
  }
  if (isShared !== undefined) writeSavedSharing(state, volume, isShared);
  return null;
}

/** Returns the host of the data that tasks use, unless it is lost. Leaving a lost copy is a recovery. */
export function reachableHome(state: State, volume: string): HostId | null {
  const home = volumeExists(state, volume) ? volumeHome(state, volume) : null;
  // A removed host is no peer any more, so its state is unknown too.
  if (home === null || isHostGone(state, home)) return null;
  return ['alive', 'suspect', 'unknown'].includes(hostState(state, home)) ? home : null;
}

/**
 * Lists the other volumes that the tasks of this one need on `host` (rule D32). A lost volume is left to a
 * recovery, which knows its newest data.
 */
export const volumesNeededWith = (state: State, volume: string, host: HostId): string[] =>
  [...new Set(tasksMovingWith(state, volume).flatMap(({ names }) => names))].filter(
    (one) => one !== volume && !isOnEachHost(state, one) && (reachableHome(state, one) ?? host) !== host,
  );

function switchQuestions(state: State, volume: string, next: HostId): Finding[] {
  const home = reachableHome(state, volume);
  // All hosts find the same files on a file server.
  if (home === null || home === next || isRemoteVolume(state, volume)) return [];
  const [from, to] = [hostName(state, home), hostName(state, next)];
  const move = `\`${shoalCommand('volume', 'move', volume, '--to', hostArgument(state, next))}\``;
  const text = `the data of ${volumeLabel(state, volume)} is on ${from}, and the copy on ${to} may lack its latest writes: ${move} takes them along`;
  return [question('older-data', { type: 'volume', name: volume }, text)];
}

/**
 * Call this before tasks get the copy of `next`, or an empty volume, since that may lack the work of jobs.
 */
function noteSwitch(state: State, volume: string, next: HostId | undefined): void {
  recordLostJobWork(state, [
    { volume, since: next === undefined ? 0 : copyCurrentUntil(state, volume, next) },
  ]);
}

/** Says why the volume's tasks could not run on the chosen host, or returns null. */
export function volumeHostFault(state: State, volume: string, host: HostId): string | null {
  const why = whyUnfitAsStandby(state, volumeSetOf(state, volume), host);
  return why && `the tasks that use ${volume} cannot start on ${hostName(state, host)} (${why})`;
}

/** Gives up the copy of a lost host. Refused while that host is heard: its task may still write. */
export function forgetVolumeCopy(
  state: State,
  { volume, host: name, dataAt }: CommandOf<'forgetVolume'>,
): Failure | null {
  const former = lostHostName(state, volume);
  if (former !== null && (name ?? former) === former) {
    noteSwitch(state, volume, undefined);
    return giveUpLostVolume(state, volume);
  }
  if (former !== null) return failure('BAD_REQUEST', `no host has ${volume}: omit --host to start empty`);
  if (name === undefined)
    return failure(
      'BAD_REQUEST',
      `${volume} is not waiting for a restore: specify the lost host with --host`,
    );
  const host = findHolder(state, volume, name);
  if (isFailure(host)) return host;
  const standing = hostState(state, host);
  if (!isRemovedHost(state.table, host) && standing !== 'failed' && standing !== 'left') {
    const known = hostName(state, host);
    const advice = mayCopyHaveDiverged(state, volume, host)
      ? `, and ${saveBeforeDeleteAdvice(volume, hostArgForCopy(state, volume, host))}`
      : `: \`${shoalCommand('volume', 'rm', volume, '--host', known)}\` deletes it`;
    return failure('BAD_REQUEST', `${known} is ${standing}, so its copy is not lost${advice}`);
  }
  const advice = host === volumeHome(state, volume) ? failoverAdvice(state, volume) : null;
  if (advice !== null) return failure('BUSY', `${volume} does not need to start empty: ${advice}`);
  if (host === volumeHome(state, volume)) {
    recordAbandonedCopy(state, volume, dataAt);
    noteSwitch(state, volume, fallbackCopyHost(state, volume, host));
    // A host that is out of the mesh never answers again, so its copy must not take this one's place.
    const unreachable = copyHostsOf(state, volume).filter((one) => one !== host && isHostGone(state, one));
    for (const other of unreachable) giveUpCopy(state, volume, other);
  }
  giveUpCopy(state, volume, host);
  return null;
}

/** Lists the volumes on file servers that only this host may write. */
export const remoteVolumesAt = (state: State, host: HostId): string[] =>
  rowIds(state.table, 'volume')
    .map(volumeNameOfRowId)
    .filter((name) => volumeHome(state, name) === host && isRemoteVolume(state, name));

/** Hosts that have a copy, including removed hosts. */
const holders = (state: State, volume: string): HostId[] => {
  const home = homeWithData(state, volume);
  const copies = copiesOf(state, volume).map(({ row }) => row.group);
  return [...new Set([...copies, ...(home === null ? [] : [home])])];
};

function findHolder(state: State, volume: string, name: string): HostId | Failure {
  const known = holders(state, volume);
  const found = known.filter((host) => host === name || hostName(state, host) === name);
  if (found.length === 1 && found[0]) return found[0];
  if (found.length > 1)
    return failure('BAD_REQUEST', `several hosts are named ${name}: use an id, ${found.join(' or ')}`);
  return notFound(
    `copy of ${volume}`,
    name,
    known.map((host) => hostName(state, host)),
  );
}
