/** Moves the home of volumes to a host that has just got a copy of their files. */

import {
  candidatesOf,
  emptyCandidate,
  singleTaskRequest,
  whyDataElsewhere,
} from '../../../auction/candidates/candidates.ts';
import { bestCandidate } from '../../../auction/placement/rank.ts';
import {
  tasksMovingWith,
  tasksTiedToVolume,
  whyCannotRunVolumeTasks,
} from '../../../auction/placement/volume-users.ts';
import { whyNoVolumeLease } from '../../../auction/standby/fence.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import { isBindPath } from '../../../base/formats/folder.ts';
import type { HostId } from '../../../base/identity.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { saveBeforeDeleteAdvice } from '../../../base/words/volume-info.ts';
import { emitEvent } from '../../../membership/verdict/mesh-event.ts';
import { confirmedSiteOf } from '../../../membership/verdict/sites.ts';
import { hostName, hostState, liveHosts } from '../../../membership/verdict/view.ts';
import { isFailure } from '../../../model/services/find.ts';
import { bindDeviceOf } from '../../../model/services/options/mounts.ts';
import type { Service } from '../../../model/services/read.ts';
import { hostArgForCopy } from '../../../model/volumes/advice.ts';
import { closeFailoversOf } from '../../../model/volumes/aside.ts';
import {
  isCopySuperseded,
  mayCopyHaveDiverged,
  volumeExists,
  volumeHome,
  writeHome,
} from '../../../model/volumes/home.ts';
import { refuseUnmovable } from '../../../model/volumes/movable.ts';
import {
  anonymousUseOf,
  replicaVolumeName,
  servicesUsingVolume,
  slotVolumes,
} from '../../../model/volumes/of-slot.ts';
import { mustInstallStandby } from '../../../model/volumes/volume-failover.ts';
import { isWorker } from '../../../rows/records/member.ts';
import { rateByCompanions } from '../../../views/backups/companions.ts';
import { fallbackUsersOf, sourcesHiddenBy } from '../../../views/queries/fallback-data.ts';

/** Volumes that move together, since their tasks need all of them. */
export interface VolumeMove {
  volumes: string[];
  /** the volumes that have files to copy */
  filled: string[];
}

/** The maximum number of hosts whose reasons one error lists. */
const MAX_REASONS = 3;

/** Says what has to be copied, or why the tasks could not run on `to`. Only a dry run names a `from`. */
export function checkVolumeMove(
  state: State,
  volume: string,
  to: HostId,
  from = state.self,
): VolumeMove | Failure {
  const isHere = from === state.self;
  const target = hostName(state, to);
  if (isHere ? state.identity.role !== 'operator' : isWorker(state.table, from))
    return failure(
      'NOT_ALLOWED',
      `${hostName(state, from)} joined as a worker, so it cannot move data to another host`,
    );
  if (to === from) return failure('BAD_REQUEST', `${volume} is already on ${target}`);
  if (hostState(state, to) !== 'alive') return failure('UNREACHABLE', `${target} is ${hostState(state, to)}`);
  const users = tasksMovingWith(state, volume);
  const anonymous = anonymousUseOf(state, volume);
  // Its task would not follow, and would write to the copy that stays.
  if (anonymous && !anonymous.isWritten && users.length === 0)
    return failure(
      'BAD_REQUEST',
      `${anonymous.path} of ${anonymous.task} is not known to hold data, so it needs no move`,
    );
  // A task's volumes may be apart, and then the move joins them.
  const others = users.flatMap(({ names }) => names).filter((name) => volumeHome(state, name) !== to);
  const volumes = [...new Set([volume, ...others])];
  const unproven = refuseFallbackData(state, volumes);
  if (unproven) return unproven;
  const bound = users
    .flatMap(({ service, slot }) => slotVolumes(state, service, slot))
    .find(({ how }) => bindDeviceOf(how.made));
  if (bound)
    return failure(
      'BAD_REQUEST',
      `volume ${bound.name} has a driver or options of its own: copy its files directly from where they are stored`,
    );
  const folders = volumes.filter(isBindPath);
  const tied = refuseUnmovable(state, folders, [from, to]);
  if (tied) return tied;
  const stray = volumes.find((name) => volumeHome(state, name) !== from);
  if (stray !== undefined)
    return failure('BAD_REQUEST', `the data of ${stray} is not on ${hostName(state, from)}`);
  const unsettled = volumes.find(
    (name) => mustInstallStandby(state, name, from) || isCopySuperseded(state, name, to),
  );
  if (unsettled !== undefined)
    return failure(
      'BUSY',
      `the failover of ${unsettled} is not complete on both hosts: try again in a moment`,
    );
  const unleased = isHere ? whyNoVolumeLease(state, volumes) : null;
  if (unleased !== null) return failure('BUSY', unleased);
  const candidate = emptyCandidate(state, to);
  if (candidate.drained) return failure('BAD_REQUEST', `${target} is drained`);
  if (candidate.paused) return failure('BAD_REQUEST', `${target} is paused`);
  const why = whyCannotRunVolumeTasks(state, to, users, folders);
  if (why !== null) return failure('BAD_REQUEST', why);
  // Only the target can tell whether a folder has been renamed to make room.
  const kept = volumes.find((name) => !isBindPath(name) && mayCopyHaveDiverged(state, name, to));
  if (kept !== undefined)
    return failure(
      'BAD_REQUEST',
      `${target} has another copy of ${kept}, which ${saveBeforeDeleteAdvice(kept, hostArgForCopy(state, kept, to))}`,
    );
  return { volumes, filled: volumes.filter((name) => volumeExists(state, name)) };
}

/**
 * A move takes along only the tasks and volumes of the wanted version. So an earlier one that has other
 * volumes would lose its data or its host (rule D20).
 */
export function refuseFallbackData(state: State, volumes: readonly string[]): Failure | null {
  const busy = ({ name }: Service, needed: string): Failure =>
    failure(
      'BUSY',
      `the update of ${name} has not succeeded, and its previous version needs ${needed}: roll back or deploy a working release first`,
    );
  for (const volume of volumes) {
    const [former] = fallbackUsersOf(state, volume);
    if (former) return busy(former, volume);
    for (const user of servicesUsingVolume(state, volume)) {
      const hidden = sourcesHiddenBy(state, user, user.spec);
      const needed = hidden.find((source) => fallbackUsersOf(state, replicaVolumeName(source, 1)).length > 0);
      if (needed !== undefined) return busy(user, needed);
    }
  }
  return null;
}

/** The host that suits the tasks of this volume best. */
export function bestMoveTarget(state: State, volume: string, from = state.self): HostId | Failure {
  const [user] = tasksTiedToVolume(state, volume);
  const hosts = candidatesOf(state);
  const able = hosts.filter(({ host }) => !isFailure(checkVolumeMove(state, volume, host, from)));
  // The whole stack would follow its data to another site (rule C61).
  const near = able.filter(({ site }) => site === confirmedSiteOf(state, from));
  const allowed = near.length > 0 ? near : able;
  // A host refuses to replace a folder with writes of its own (rule D20).
  const volumes = [volume, ...tasksMovingWith(state, volume).flatMap(({ names }) => names)];
  const free = allowed.filter(({ host }) => !volumes.some((name) => mayCopyHaveDiverged(state, name, host)));
  const usable = free.length > 0 ? free : allowed;
  const rate = rateByCompanions(state, volume);
  const most = Math.max(...usable.map(({ host }) => rate(host)));
  const takers = usable.filter(({ host }) => rate(host) === most);
  const best = user ? bestCandidate(takers, singleTaskRequest(user.service, user.slot), hosts) : takers[0];
  if (best) return best.host;
  const others = liveHosts(state).filter((host) => host !== from);
  const refusals = others.map((host) => checkVolumeMove(state, volume, host, from)).filter(isFailure);
  const [first] = refusals;
  if (!first) return failure('UNREACHABLE', `there is no other host for ${volume}`);
  const reasons = [...new Set(refusals.map(({ message }) => message))].slice(0, MAX_REASONS);
  return failure(first.code, `no other host can take ${volume}, so it stays: ${reasons.join('; ')}`);
}

/**
 * The host with the data alone decides on the move, after its tasks have ended and the target has all files.
 * So the home is always a complete copy, even if the move is interrupted (rule D14). `by`: the host that took
 * the command.
 */
export function moveVolumes(
  state: State,
  {
    moved: volumes,
    filled = volumes,
    host: to,
    by = state.self,
  }: Extract<Command, { command: 'moveVolumes' }>,
): Failure | null {
  const stray = volumes.find((name) => volumeHome(state, name) !== state.self);
  if (stray !== undefined) return failure('BAD_REQUEST', `the data of ${stray} was moved in the meantime`);
  const uncopied = volumes.find((name) => volumeExists(state, name) && !filled.includes(name));
  if (uncopied !== undefined)
    return failure('BUSY', `${uncopied} got its first data during the move: run the command again`);
  const from = hostName(state, state.self);
  closeFailoversOf(state, volumes);
  for (const name of volumes) {
    writeHome(state, name, to, volumeExists(state, name), { movedFrom: state.self });
    emitEvent(state, { kind: 'volume.moved', host: to, from, detail: name, by, caller: state.out.caller });
  }
  return null;
}

/**
 * True while this host starts a container whose data has moved away. The source of a move keeps its volumes
 * frozen until then.
 */
export const isStartingOnMovedData = (state: State): boolean =>
  [...state.local.work.values()].some(
    ({ phase, slot }) => phase === 'starting' && whyDataElsewhere(state, state.self, slot) !== null,
  );
