/** Tells whether a service may be failing only because something that it needs is away (rules C59, C60). */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { hostState, presentHosts } from '../../membership/verdict/view.ts';
import { hasJobMode, isOneOff, isStopped, type Service } from '../../model/services/read.ts';
import { isStateful } from '../slots/rollout-rows.ts';
import { desiredSlots, type SlotView, servingClaim, viewSlot } from '../slots/slots.ts';

/** A database may refuse clients for this long after its container has started. */
export const WARM_UP_MS = 30_000;
/** A host that has been lost for longer no longer explains failures. */
const LOSS_MS = 60_000;

/** Returns the services of the same stack, including this one, without the commands of `shoal run`. */
export const stackMates = (state: State, service: Service): Service[] =>
  [...state.services.values()].filter(
    (one) => one.id === service.id || (one.stack !== null && one.stack === service.stack && !isOneOff(one)),
  );

/** Returns the service that gets the requests, and all that it depends on. */
export function withDependencies(entry: Service, stack: readonly Service[]): Set<Service> {
  const found = new Set([entry]);
  for (const { dependsOn } of found)
    for (const other of stack)
      if (dependsOn.some(({ service }) => service === other.ownName)) found.add(other);
  return found;
}

export const isHostJustLost = (state: State): boolean =>
  presentHosts(state).some(
    (host) =>
      hostState(state, host) !== 'alive' &&
      state.now - (state.membership.peers.get(host)?.stateSince ?? 0) < LOSS_MS,
  );

/**
 * True if the task has finished, or exits on purpose between its runs, so that its absence explains nothing.
 * A single exit with 0 and a quick restart may be a database that somebody has stopped.
 */
export function exitsOnPurpose({ holder }: SlotView): boolean {
  const { cleanEnds = 0, pauseMs = 0 } = holder?.body.lastExit ?? {};
  return holder?.body.finished === true || cleanEnds > 1 || (cleanEnds === 1 && pauseMs > WARM_UP_MS);
}

export const dependsOn = (service: Service, other: Service): boolean =>
  service.dependsOn.some((named) => named.service === other.ownName);

/**
 * Many files leave `depends_on` out, so a service without data also counts as needing those of its stack that
 * keep data. No two services need each other, or each would excuse the other's crashes.
 */
export const mayNeed = (state: State, service: Service, other: Service): boolean =>
  dependsOn(service, other) ||
  (isStateful(state, other) && !isStateful(state, service) && !dependsOn(other, service));

export function isDependencyDown(state: State, service: Service): boolean {
  const others = stackMates(state, service).filter(({ id, spec }) => id !== service.id && !hasJobMode(spec));
  return others.some((other) => mayNeed(state, service, other) && isAway(state, other));
}

function isAway(state: State, service: Service): boolean {
  if (service.schedule) return false;
  const slots = desiredSlots(state, service);
  // A service that stays off must not hide failures for ever.
  if (isStopped(service) || slots.length === 0)
    return Math.abs(state.wall - clampToPast(state, service.updatedAt)) < state.config.tunables.trialMs;
  const warmUpMs = isStateful(state, service) ? WARM_UP_MS : 0;
  const isReady = (slot: Slot): boolean => {
    if (exitsOnPurpose(viewSlot(state, service, slot))) return true;
    const claim = servingClaim(state, slot);
    return claim !== undefined && Math.abs(state.wall - claim.body.since) >= warmUpMs;
  };
  return !slots.every(isReady);
}
