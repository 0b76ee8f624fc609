/** Moves the home of volumes to a host that has just got a copy of their files. */

import {
  bareCandidate,
  candidatesOf,
  dataElsewhere,
  itemOf,
} from '../../../auction/candidates/candidates.ts';
import { bestOf } from '../../../auction/placement/rank.ts';
import { movingWith, usersWith, whyNoRoom } from '../../../auction/placement/volume-users.ts';
import { whyNoLease } from '../../../auction/standby/fence.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import { isFolder } from '../../../base/formats/folder.ts';
import type { HostId } from '../../../base/identity.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { saveFirstText } from '../../../base/words/volume-info.ts';
import { happened } from '../../../membership/verdict/happened.ts';
import { confirmedSiteOf } from '../../../membership/verdict/sites.ts';
import { hostName, hostState, liveHosts } from '../../../membership/verdict/view.ts';
import { isFailure } from '../../../model/services/find.ts';
import { hostOfCopy } from '../../../model/volumes/advice.ts';
import { keptInDrain } from '../../../model/volumes/anonymous.ts';
import { closeFailoversOf } from '../../../model/volumes/aside.ts';
import { homeOf, isCreated, isSuperseded, mayHaveOwnWrites, writeHome } from '../../../model/volumes/home.ts';
import { refuseFolders } from '../../../model/volumes/movable.ts';
import { mustInstall } from '../../../model/volumes/volume-failover.ts';
import { refuseAnonymous } from './volumes.ts';

/** Volumes that move together, since their tasks need all of them. */
export interface Move {
  volumes: string[];
  /** the volumes that have files to copy */
  filled: string[];
}

/** The maximum number of hosts whose reasons one error lists. */
const MAX_REASONS = 3;

/** Says what has to be copied from this host, or why the tasks could not run on the other one. */
export function planMove(state: State, volume: string, to: HostId): Move | Failure {
  const { self } = state;
  const target = hostName(state, to);
  if (state.identity.role !== 'operator')
    return failure(
      'NOT_ALLOWED',
      `${hostName(state, self)} joined as a worker, so it cannot move data to another host`,
    );
  if (to === self) return failure('BAD_REQUEST', `${volume} is already on ${target}`);
  if (hostState(state, to) !== 'alive') return failure('UNREACHABLE', `${target} is ${hostState(state, to)}`);
  const anonymous = refuseAnonymous(state, volume);
  if (anonymous) return anonymous;
  const users = movingWith(state, volume);
  const volumes = [...new Set([volume, ...users.flatMap(({ names }) => names)])];
  const [database] = users.flatMap(({ slot }) => keptInDrain(state, slot));
  const unmovable = database && refuseAnonymous(state, database.volume);
  if (unmovable) return unmovable;
  const folders = volumes.filter(isFolder);
  const tied = refuseFolders(state, folders, [self, to]);
  if (tied) return tied;
  const stray = volumes.find((name) => homeOf(state, name) !== self);
  if (stray !== undefined)
    return failure('BAD_REQUEST', `the data of ${stray} is not on ${hostName(state, self)}`);
  const unsettled = volumes.find((name) => mustInstall(state, name) || isSuperseded(state, name, to));
  if (unsettled !== undefined)
    return failure(
      'BUSY',
      `the failover of ${unsettled} is not complete on both hosts: try again in a moment`,
    );
  const unleased = whyNoLease(state, volumes);
  if (unleased !== null) return failure('BUSY', unleased);
  const candidate = bareCandidate(state, to);
  if (candidate.drained) return failure('BAD_REQUEST', `${target} is drained`);
  if (candidate.paused) return failure('BAD_REQUEST', `${target} is paused`);
  const why = whyNoRoom(state, to, users, folders);
  if (why !== null) return failure('BAD_REQUEST', why);
  // Only the target can tell whether a folder has been renamed to make room.
  const kept = volumes.find((name) => !isFolder(name) && mayHaveOwnWrites(state, name, to));
  if (kept !== undefined)
    return failure(
      'BAD_REQUEST',
      `${target} has another copy of ${kept}, which ${saveFirstText(kept, hostOfCopy(state, kept, to))}`,
    );
  return { volumes, filled: volumes.filter((name) => isCreated(state, name)) };
}

/** The host that suits the tasks of this volume best. */
export function bestHostFor(state: State, volume: string): HostId | Failure {
  const [user] = usersWith(state, volume);
  const hosts = candidatesOf(state);
  const able = hosts.filter(({ host }) => !isFailure(planMove(state, volume, host)));
  // The whole stack would follow its data to another site (rule C61).
  const near = able.filter(({ site }) => site === confirmedSiteOf(state, state.self));
  const allowed = near.length > 0 ? near : able;
  // A host refuses to replace a folder with writes of its own (rule D20).
  const volumes = [volume, ...movingWith(state, volume).flatMap(({ names }) => names)];
  const free = allowed.filter(({ host }) => !volumes.some((name) => mayHaveOwnWrites(state, name, host)));
  const takers = free.length > 0 ? free : allowed;
  const best = user ? bestOf(takers, itemOf(user.service, user.slot), hosts) : takers[0];
  if (best) return best.host;
  const others = liveHosts(state).filter((host) => host !== state.self);
  const refusals = others.map((host) => planMove(state, volume, host)).filter(isFailure);
  const [first] = refusals;
  if (!first) return failure('UNREACHABLE', `there is no other host for ${volume}`);
  const reasons = [...new Set(refusals.map(({ message }) => message))].slice(0, MAX_REASONS);
  return failure(first.code, `no other host can take ${volume}, so it stays: ${reasons.join('; ')}`);
}

/**
 * The host with the data alone decides on the move, after its tasks have ended and the target has all files. So the home is always
 * a complete copy, even if the move is interrupted (rule D14). `by`: the host that took the command.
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
  const stray = volumes.find((name) => homeOf(state, name) !== state.self);
  if (stray !== undefined) return failure('BAD_REQUEST', `the data of ${stray} was moved in the meantime`);
  const uncopied = volumes.find((name) => isCreated(state, name) && !filled.includes(name));
  if (uncopied !== undefined)
    return failure('BUSY', `${uncopied} got its first data during the move: run the command again`);
  const from = hostName(state, state.self);
  closeFailoversOf(state, volumes);
  for (const name of volumes) {
    writeHome(state, name, to, isCreated(state, name), { movedFrom: state.self });
    happened(state, { kind: 'volume.moved', host: to, from, detail: name, by, caller: state.out.caller });
  }
  return null;
}

/** True while this host starts a container whose data has moved away. The source of a move keeps its volumes frozen until then. */
export const isStartingInVain = (state: State): boolean =>
  [...state.local.work.values()].some(
    ({ phase, slot }) => phase === 'starting' && dataElsewhere(state, state.self, slot) !== null,
  );
