/** Moves the home of volumes to a host that has just got a copy of their files. */

import { type Failure, failure } from '../contract/errors.ts';
import { isFolder } from '../contract/folder.ts';
import { happened } from '../events.ts';
import type { HostId } from '../identity.ts';
import { hostName, hostState, liveHosts } from '../membership/view.ts';
import { bareCandidate, candidatesOf, itemOf, reserve } from '../placement/candidates.ts';
import type { Candidate } from '../placement/constraints/filter.ts';
import { firstRefusal } from '../placement/constraints/index.ts';
import { scoreOf } from '../placement/score.ts';
import { publishedClaim, specifiedSlots } from '../placement/slots.ts';
import { isFailure } from '../services/find.ts';
import { slotsWith } from '../services/groups.ts';
import { isGlobal, type Service } from '../services/read.ts';
import { type Slot, slotService } from '../slot.ts';
import type { State } from '../state.ts';
import { homeOf, isCreated, writeHome } from '../volumes/home.ts';
import { foldersReadBy, usersOf, volumesOf } from '../volumes/of-slot.ts';
import { refuseUnnamed } from './volumes.ts';

/** Volumes that move together, since their tasks need all of them. */
export interface Move {
  volumes: string[];
  /** the volumes that have files to copy */
  filled: string[];
}

/** Most hosts whose reasons one error names. */
const MOST_REASONS = 3;

/** Says what has to be copied from this host, or why the tasks could not run on the other one. */
export function planMove(state: State, volume: string, to: HostId): Move | Failure {
  const { self } = state;
  const target = hostName(state, to);
  if (state.identity.role !== 'operator')
    return failure('NOT_ALLOWED', `${hostName(state, self)} joined as a worker, so it cannot give data away`);
  if (to === self) return failure('BAD_REQUEST', `${volume} is on ${target} already`);
  if (hostState(state, to) !== 'alive') return failure('UNREACHABLE', `${target} is ${hostState(state, to)}`);
  const unnamed = refuseUnnamed(state, volume);
  if (unnamed) return unnamed;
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
  const why = whyNoRoom(state, to, users);
  if (why !== null) return failure('BAD_REQUEST', why);
  return { volumes, filled: volumes.filter((name) => isCreated(state, name)) };
}

/** Asks the placement filters whether the host could run all these tasks at once, if it had the volumes (rule D21). */
function whyNoRoom(state: State, host: HostId, users: readonly User[]): string | null {
  const isMoved = (slot: Slot): boolean => users.some((user) => user.slot === slot);
  const [found] = candidatesOf(state, ({ row }) => isMoved(row.id)).filter((one) => one.host === host);
  const candidate: Candidate = {
    ...(found ?? bareCandidate(state, host)),
    // The named volumes all move, and a volume without a name does not hold its task against them (rule D19).
    dataElsewhere: () => null,
    leaderElsewhere: () => null,
  };
  // The tasks of an earlier move may not have claimed their place yet.
  for (const service of state.services.values())
    for (const slot of isGlobal(service.spec) ? [] : service.slots) {
      const isBound = volumesOf(state, service, slot).some(({ name }) => homeOf(state, name) === host);
      if (isBound && !candidate.slots.has(slot) && !publishedClaim(state, slot)?.body.finished)
        reserve(candidate, itemOf(service, slot));
    }
  for (const { service, slot } of users.filter((user) => !isGlobal(user.service.spec))) {
    const item = itemOf(service, slot);
    const refusal = firstRefusal(candidate, item);
    if (refusal) return `${service.name} cannot run on ${hostName(state, host)}: ${refusal.reason}`;
    reserve(candidate, item);
  }
  return null;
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
  const refusals = others.map((host) => planMove(state, volume, host)).filter(isFailure);
  const [first] = refusals;
  if (!first) return failure('UNREACHABLE', `there is no other host for ${volume}`);
  const reasons = [...new Set(refusals.map(({ message }) => message))].slice(0, MOST_REASONS);
  return failure(first.code, `no other host can take ${volume}, so it stays: ${reasons.join('; ')}`);
}

interface User {
  service: Service;
  slot: Slot;
  names: string[];
}

/** Returns the tasks that use this volume, and all tasks that share volumes or a host with them, directly or not. */
function usersWith(state: State, volume: string): User[] {
  const found = new Map<Slot, User>();
  const names = new Set([volume]);
  const add = (slot: Slot): void => {
    const service = state.services.get(slotService(slot));
    if (!service) return;
    const own = volumesOf(state, service, slot).map((each) => each.name);
    found.set(slot, { service, slot, names: [...own, ...foldersReadBy(state, service)] });
    for (const other of own) names.add(other);
  };
  // The loop also visits names that are added meanwhile.
  for (const name of names)
    for (const service of usersOf(state, name))
      for (const slot of specifiedSlots(state, service))
        if (volumesOf(state, service, slot).some((each) => each.name === name))
          for (const one of slotsWith(state, slot)) add(one);
  return [...found.values()];
}

/**
 * The host with the data alone decides on the move, after its tasks have ended and the target has all files. So the home is always
 * a complete copy, even if the move is interrupted (rule D14). `by`: the host that took the command.
 */
export function moveVolumes(
  state: State,
  volumes: readonly string[],
  to: HostId,
  by = state.self,
): Failure | null {
  const stray = volumes.find((name) => homeOf(state, name) !== state.self);
  if (stray !== undefined) return failure('BAD_REQUEST', `the data of ${stray} was moved meanwhile`);
  const from = hostName(state, state.self);
  for (const name of volumes) {
    writeHome(state, name, to, isCreated(state, name));
    happened(state, { kind: 'volume.moved', host: to, from, detail: name, by, caller: state.out.caller });
  }
  return null;
}
