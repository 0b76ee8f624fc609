/** Moves the home of volumes to a host that has just got a copy of their files. */
import { type Failure, failure } from '../contract/errors.ts';
import { isFolder } from '../contract/folder.ts';
import type { HostId } from '../identity.ts';
import { hostName, hostState, liveHosts } from '../membership/view.ts';
import { bareCandidate, candidatesOf, itemOf } from '../placement/candidates.ts';
import { expression } from '../placement/constraints/expression.ts';
import type { Candidate } from '../placement/constraints/filter.ts';
import { scoreOf } from '../placement/score.ts';
import { desiredSlots } from '../placement/slots.ts';
import { isFailure } from '../services/find.ts';
import type { Service } from '../services/read.ts';
import type { Slot } from '../slot.ts';
import type { State } from '../state.ts';
import { homeOf, isCreated, writeHome } from '../volumes/home.ts';
import { foldersReadBy, usersOf, volumesOf } from '../volumes/of-slot.ts';

/** Volumes that move together, since their tasks need all of them. */
interface Move {
  volumes: string[];
  /** the volumes that have files to copy */
  filled: string[];
}

/** Says what has to be copied from this host, or why the tasks could not run on the other one. */
export function planMove(state: State, volume: string, to: HostId): Move | Failure {
  const { self } = state;
  const target = hostName(state, to);
  if (state.identity.role !== 'operator')
    return failure('NOT_ALLOWED', `${hostName(state, self)} joined as a worker, so it cannot give data away`);
  if (to === self) return failure('BAD_REQUEST', `${volume} is on ${target} already`);
  if (hostState(state, to) !== 'alive') return failure('UNREACHABLE', `${target} is ${hostState(state, to)}`);
  const users = usersWith(state, volume);
  const volumes = [...new Set([volume, ...users.flatMap(({ names }) => names)])];
  const folder = volumes.find(isFolder);
  if (folder !== undefined)
    return failure('BAD_REQUEST', `${volume} cannot move: bind mount ${folder} belongs to its host`);
  const stray = volumes.find((name) => homeOf(state, name) !== self);
  if (stray !== undefined)
    return failure('BAD_REQUEST', `the data of ${stray} is not on ${hostName(state, self)}`);
  const candidate = bareCandidate(state, to);
  if (candidate.drained) return failure('BAD_REQUEST', `${target} is drained`);
  if (candidate.paused) return failure('BAD_REQUEST', `${target} is paused`);
  for (const { service, slot } of users) {
    const why = expression.refuse(candidate, itemOf(service, slot));
    if (why !== null) return failure('BAD_REQUEST', `${service.name} cannot run on ${target}: ${why}`);
  }
  return { volumes, filled: volumes.filter((name) => isCreated(state, name)) };
}

/** The host that suits the tasks of this volume best. */
export function bestHostFor(state: State, volume: string): HostId | Failure {
  const [user] = usersWith(state, volume);
  const able = candidatesOf(state).filter(({ host }) => !isFailure(planMove(state, volume, host)));
  const score = (candidate: Candidate): number =>
    user ? scoreOf(candidate, itemOf(user.service, user.slot)) : 0;
  const [best] = able.toSorted((a, b) => score(b) - score(a));
  if (best) return best.host;
  const others = liveHosts(state).filter((host) => host !== state.self);
  const [why] = others.map((host) => planMove(state, volume, host)).filter(isFailure);
  return why ?? failure('UNREACHABLE', `there is no other host for ${volume}`);
}

interface User {
  service: Service;
  slot: Slot;
  names: string[];
}

/** Returns the tasks that use this volume, and all tasks that share volumes with them, directly or not. */
function usersWith(state: State, volume: string): User[] {
  const found = new Map<Slot, User>();
  const names = new Set([volume]);
  // The loop also visits names that are added meanwhile.
  for (const name of names) {
    for (const service of usersOf(state, name)) {
      for (const slot of desiredSlots(state, service)) {
        const own = volumesOf(state, service, slot).map((each) => each.name);
        if (!own.includes(name)) continue;
        found.set(slot, { service, slot, names: [...own, ...foldersReadBy(state, service)] });
        for (const other of own) names.add(other);
      }
    }
  }
  return [...found.values()];
}

/**
 * The host with the data alone decides on the move, after its tasks have ended and the target has all files. So the home is always
 * a complete copy, even if the move is interrupted (rule D14).
 */
export function moveVolumes(state: State, volumes: readonly string[], to: HostId): Failure | null {
  const stray = volumes.find((name) => homeOf(state, name) !== state.self);
  if (stray !== undefined) return failure('BAD_REQUEST', `the data of ${stray} was moved meanwhile`);
  for (const name of volumes) writeHome(state, name, to, isCreated(state, name));
  return null;
}
