/**
 * Stops containers that use a resource which a new container needs exclusively: a host port, or the volumes
 * of its slot. With `stop-first`, a restart also stops the task's own former container. All other containers
 * run on until their successor serves.
 */

import { hasTurnedUnhealthy } from '../../../auction/claims/unhealthy.ts';
import type { ClaimWork } from '../../../auction/claims/work.ts';
import { ownClaim, updateClaim } from '../../../auction/claims/write.ts';
import { isDeployJob } from '../../../auction/jobs/former-runs.ts';
import { releaseClaim } from '../../../auction/placement/auction.ts';
import { replacementInSlot } from '../../../auction/slots/no-requests.ts';
import { servingClaim } from '../../../auction/slots/slots.ts';
import type { ObservedContainer } from '../../../base/engine.ts';
import { claimId, type Slot, slotService, splitClaimId } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import type { Service } from '../../../model/services/read.ts';
import { specOfTask } from '../../../model/services/releases/of-task.ts';
import { ownAndBorrowedVolumesOf } from '../../../model/volumes/writers.ts';
import { CLAIM_PHASE, CLAIM_WITHOUT_CONTAINER, isHealthy } from '../../../rows/records/claim.ts';
import { entriesOfService } from '../../../rows/records/table.ts';
import { handleTaskEnd } from '../failed.ts';
import { stopGraceOf } from '../plan.ts';
import { type StartGate, waitAtGate } from './gate.ts';

/** Waits while the containers that block the new one are being stopped. */
export const freeExclusiveResourcesGate: StartGate = (state, { service, work, plan }) => {
  const { needsData: writes, awaitsEnd } = replacementInSlot(state, service, work.slot, state.self);
  if (writes && stopStarting(state, work)) return waitAtGate('its other container to stop');
  const wanted = new Set(
    plan()
      .ports.filter((p) => p.published > 0)
      .map((p) => `${p.protocol}/${p.published}`),
  );
  const usesPort = (seen: ObservedContainer): boolean =>
    seen.ports.some((port) => wanted.has(`${port.protocol}/${port.published}`));
  // A restart also hands over the volumes that an update does not keep.
  const inherited = new Set(plan().unnamed?.inherited.map(({ volume }) => volume));
  const usesData = (seen: ObservedContainer): boolean =>
    seen.name !== work.container &&
    ((writes && slotOfContainer(seen) === work.slot) || anonymousIn(seen).some((one) => inherited.has(one)));
  const endsFirst = awaitsEnd || (!writes && isDeployJob(state, service));
  if (wanted.size + inherited.size === 0 && !writes && !endsFirst) return 'go';
  // Both containers of a restart have one claim, so `stop-first.ts` does not see the former one.
  const isFormer = ({ name, claim }: ObservedContainer): boolean =>
    endsFirst && name !== work.container && claim === claimId(work.slot, work.generation);
  const blocking = [...state.local.containers.values()].filter(
    (seen) => seen.state === 'running' && (usesPort(seen) || usesData(seen) || isFormer(seen)),
  );
  if (blocking.length === 0) return 'go';
  work.inherited = blocking
    .filter(usesData)
    .flatMap((seen) => [...writtenBy(state, service, seen), ...anonymousIn(seen)]);
  stopBlocking(state, work, blocking, writes ? 'data-needed' : 'port-needed');
  const why = blocking.every(isFormer)
    ? 'as stop-first requires'
    : `whose ${writes ? 'volumes' : 'port'} it needs`;
  return waitAtGate(`the shutdown of ${blocking.map(({ name }) => name).join(', ')}, ${why}`);
};

function writtenBy(state: State, service: Service, { claim }: ObservedContainer): string[] {
  const { slot, generation } = splitClaimId(claim);
  const spec = specOfTask(state.table, service, generation);
  return ownAndBorrowedVolumesOf(state, { ...service, spec }, slot);
}

const anonymousIn = ({ unnamed = [] }: ObservedContainer): string[] => unnamed.map(({ volume }) => volume);

const slotOfContainer = ({ claim }: Pick<ObservedContainer, 'claim'>): Slot => splitClaimId(claim).slot;

/**
 * Returns true while another container of the slot may be starting: the engine has not reported it yet, and
 * it could write the same volumes. Schedules the stop of such a container.
 */
function stopStarting(state: State, work: ClaimWork): boolean {
  const { local, config, now } = state;
  for (const other of local.work.values()) {
    if (other === work || other.slot !== work.slot || other.phase !== 'starting') continue;
    const claim = claimId(other.slot, other.generation);
    const graceMs = config.tunables.stopGraceMs;
    local.ending.set(other.container, { claim, stopAt: now, graceMs, asked: false });
    const entry = ownClaim(state, other);
    if (entry) releaseClaim(state, entry, { kind: 'outdated' });
  }
  return [...local.ending].some(
    ([name, ending]) => slotOfContainer(ending) === work.slot && !local.containers.has(name),
  );
}

/**
 * Stops the blocking containers. If one of them belongs to another slot, this task fails instead, since that
 * container was there first.
 */
function stopBlocking(
  state: State,
  work: ClaimWork,
  blocking: ObservedContainer[],
  kind: 'data-needed' | 'port-needed',
): void {
  const held = blocking.flatMap((container) => state.local.work.get(container.claim) ?? []);
  const entry = ownClaim(state, work);
  if (entry && held.some((other) => other.slot !== work.slot)) {
    handleTaskEnd(state, work, entry, { kind: 'port-held' }, 'no start');
    return;
  }
  // The old container stops before the new one starts, so remove it from the claim: DNS must not answer with
  // it.
  if (entry && work.replaces !== undefined)
    updateClaim(state, entry, { run: CLAIM_PHASE.started, ...CLAIM_WITHOUT_CONTAINER });
  work.replaces = undefined;
  for (const older of held) {
    const claim = ownClaim(state, older);
    if (!claim || older === work) continue;
    // Only a version that was healthy may return if the new one fails.
    const isSound = kind === 'port-needed' || isHealthy(claim.body) || hasTurnedUnhealthy(claim.body);
    releaseClaim(state, claim, { kind: isSound ? kind : 'outdated' });
  }
  // If other containers of the service serve, wait until clients have forgotten this one. Otherwise stop it
  // now, to keep the downtime short. A container of another service is already being stopped on its own
  // schedule.
  const service = slotService(work.slot);
  const names = blocking.filter(({ claim }) => slotService(claim) === service).map(({ name }) => name);
  const isServed = hasOtherServingTask(state, service, names);
  const stopAt = state.now + (isServed ? state.config.tunables.drainMs : 0);
  for (const name of names) stopBy(state, name, stopAt);
}

/** Returns true if DNS also answers for the service with containers outside the list, as of other slots. */
export const hasOtherServingTask = (state: State, service: string, containers: string[]): boolean =>
  entriesOfService(state.table, service).some(({ row }) => {
    const named = row.kind === 'claim' ? servingClaim(state, row.id)?.body.container : undefined;
    return typeof named === 'string' && !containers.includes(named);
  });

/** Schedules the stop of a container for the given time, unless an earlier stop is scheduled. */
function stopBy(state: State, name: string, stopAt: Millis): void {
  const container = state.local.containers.get(name);
  const ending = state.local.ending.get(name);
  if (ending) ending.stopAt = Math.min(ending.stopAt, stopAt);
  else if (container) {
    const graceMs = stopGraceOf(state, container);
    state.local.ending.set(name, { claim: container.claim, stopAt, graceMs, asked: false });
  }
}
