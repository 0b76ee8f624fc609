/**
 * Compares this host's claims with the inventory of its engine. Running containers are taken over, so that a
 * restart of the agent changes nothing. After another boot the host resumes its own slots, but only once it
 * has heard the other hosts (rules C3, C4).
 */

import { ownCandidateNow, singleTaskRequest } from '../../auction/candidates/candidates.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { adoptedWork, setClaimWorkPhase } from '../../auction/claims/work.ts';
import { updateClaim } from '../../auction/claims/write.ts';
import { capacityFilter } from '../../auction/filters/room.ts';
import { neverRestarts } from '../../auction/jobs/interrupted.ts';
import { releaseClaim } from '../../auction/placement/auction.ts';
import { newContainerName } from '../../auction/placement/bid.ts';
import { unwantedSlotReason } from '../../auction/placement/release-claim.ts';
import { awaitedKnownDependency } from '../../auction/slots/dependencies.ts';
import {
  isFallbackGeneration,
  isWantedGeneration,
  mayStartGeneration,
} from '../../auction/slots/rollout-rows.ts';
import { isSlotDesired, isTakenByUnheardHost, viewSlot } from '../../auction/slots/slots.ts';
import { stoppedContainerRecord } from '../../auction/slots/stopped-container.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import type { TaskReason } from '../../base/reasons/reason.ts';
import { claimId, slotService, splitClaimId } from '../../base/slot.ts';
import { log, type State } from '../../base/state.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { isOnlyMember } from '../../membership/verdict/view.ts';
import { ownOpenRun } from '../../model/schedules/runs.ts';
import { isOneOff, isStopped, type Service } from '../../model/services/read.ts';
import {
  CLAIM_PHASE,
  CLAIM_WITHOUT_CONTAINER,
  hasWon,
  isBidding,
  isHealthy,
  isReleased,
} from '../../rows/records/claim.ts';
import { handleTaskEnd } from './failed.ts';
import { dropEndedOldContainer, onContainerChanged } from './observe.ts';
import { endTaskRollbackWindow } from './put-back.ts';
import { alwaysRestarts, remainingRestartDelayMs } from './restart-policy.ts';
import { servedPortsOf } from './revival.ts';
import { adoptUnclaimedContainers, runsUnknownService } from './sweep.ts';
import { pullAndStart } from './work.ts';

export function adoptInventory(state: State, containers: ObservedContainer[]): void {
  const before = state.local.containers;
  state.local.containers = new Map(containers.map((container) => [container.name, container]));
  // Mark the slots of changed containers: the engine sends no event for a change that the inventory shows,
  // and idle services are evaluated only for marked slots.
  for (const { name, claim, state: was } of before.values())
    if (state.local.containers.get(name)?.state !== was) state.dirty.slots.add(splitClaimId(claim).slot);
  // Containers of an older agent have no records of their anonymous volumes yet (rule D18).
  for (const { claim, unnamed } of containers) if (unnamed) state.dirty.slots.add(splitClaimId(claim).slot);
  for (const name of state.local.ending.keys())
    if (!state.local.containers.has(name)) state.local.ending.delete(name);
  state.local.hasInventory = true;
  state.local.resumedAt = null;
  // The plan depends on the containers' resolvers.
  state.network.planned = null;
  state.dirty.all = true;
  for (const work of state.local.work.values()) dropEndedOldContainer(state, work);
  for (const entry of claimsOfHost(state, state.self)) matchClaim(state, entry);
}

/**
 * Compares one claim with the inventory. A running container is taken over. Without one the task has failed,
 * unless the machine or its engine has restarted, which `resumeClaim` deals with.
 */
function matchClaim(state: State, entry: ClaimEntry): void {
  const service = state.services.get(slotService(entry.row.id));
  if (!service || !hasWon(entry.body) || entry.body.finished) return;
  const id = claimId(entry.row.id, entry.row.group);
  const mine = [...state.local.containers.values()].filter((c) => c.claim === id);
  const running = mine.find((c) => c.state === 'running');
  const known = state.local.work.get(id);
  if (running) {
    const work = known ?? adoptedWork(entry.row.id, entry.row.group, running.name);
    if (known && known.container !== running.name && known.phase !== 'up') return;
    work.container = running.name;
    // A new agent does not know when the container started, so the time that it has to become healthy begins
    // now.
    work.startedAt ||= state.now;
    state.local.work.set(id, work);
    if (!known && isHealthy(entry.body)) endTaskRollbackWindow(state, work);
    onContainerChanged(state, running);
    return;
  }
  if (!isOfThisBoot(state, entry)) return;
  if (known && known.phase !== 'up') return;
  // A short scheduled task may have started and ended while the agent was down.
  const begun = ownOpenRun(state, service, entry.row.id)?.container;
  const unseen = mine.find((c) => c.name === begun && c.state === 'exited')?.name;
  const name = entry.body.container ?? unseen ?? newContainerName(state, service, entry.row.id);
  const work = known ?? adoptedWork(entry.row.id, entry.row.group, name);
  state.local.work.set(id, work);
  const ended = mine.find((c) => c.name === work.container && c.state === 'exited');
  // This host may have stopped it while it was read-only. That is no failure, and the release of the claim
  // keeps the container.
  if (ended && isStopped(service) && alwaysRestarts(service.spec)) return;
  if (ended) onContainerChanged(state, ended);
  // The host had won the slot, but the agent ended before it started a container: do that once its delay is
  // over.
  else if (entry.body.container === null)
    setClaimWorkPhase(
      work,
      'waiting',
      state.now + remainingRestartDelayMs(service.spec, entry.body, state.wall),
    );
  else handleTaskEnd(state, work, entry, { kind: 'container-lost' });
}

/** Returns true if neither the machine nor its engine has restarted since the claim was written. */
const isOfThisBoot = (state: State, entry: ClaimEntry): boolean =>
  entry.body.boot === state.facts.boot && entry.body.engineStart === state.local.engine?.startId;

/** Resumes claims of an earlier boot as soon as this host may act on its rows. Called on every tick. */
export function resumeClaimsWhenReady(state: State): void {
  const isReadyNow = updateHostReadiness(state);
  const { hasInventory, engine } = state.local;
  // The engine may restart soon after the agent, and then there are claims to resume after all. So look on
  // every tick.
  if (isReadyNow && hasInventory && engine) resumeOwnClaims(state);
}

/**
 * Returns true once this host has compared its rows with other hosts, or has waited long enough. From then on
 * it takes part in auctions.
 */
export function updateHostReadiness(state: State): boolean {
  const isReadyNow = mayResume(state);
  if (!state.local.isReady && isReadyNow) {
    state.local.isReady = true;
    state.dirty.all = true;
    log(state, 'info', 'ready: this host accepts tasks from now on');
  }
  return isReadyNow;
}

/**
 * Returns true if the rows of this host are good enough to act on. That takes an answer of the other hosts,
 * or some time without one (rule C3).
 */
function mayResume(state: State): boolean {
  const aliveMs = state.now - state.membership.startedAt;
  const { resumeAloneMs, loneVerdictMs } = state.config.tunables;
  if (aliveMs >= loneVerdictMs) return true;
  // After a lost store this host knows no other hosts, but containers of unknown services show that it had
  // peers.
  if (isOnlyMember(state) && !runsUnknownService(state)) return true;
  if (state.gossip.peers.size === 0) return aliveMs >= resumeAloneMs;
  // Rows that were set aside for their future stamps may be the newest specifications. Neighbours soon show
  // whether this host's clock is behind (rule R13).
  if (state.table.aside.size > 0) return false;
  // A host that ran tasks before its boot waits for all its neighbours. The first neighbour may have just
  // rebooted too, with equally old rows.
  const hasPast = claimsOfHost(state, state.self).some((e) => hasWon(e.body) && !isOfThisBoot(state, e));
  if (!hasPast) return state.gossip.synced;
  return aliveMs >= resumeAloneMs && [...state.gossip.peers.values()].every((peer) => peer.synced);
}

/**
 * Goes through the claims of an earlier boot, or of an earlier start of the engine. Their tasks start again
 * unless another host has taken over.
 */
function resumeOwnClaims(state: State): void {
  const { changes } = state.table;
  if (state.local.resumedAt === changes) return;
  state.dirty.works = true;
  let isWaiting = false;
  for (const entry of claimsOfHost(state, state.self)) {
    const service = state.services.get(slotService(entry.row.id));
    if (!service || isReleased(entry.body)) continue;
    if (isOfThisBoot(state, entry)) matchLateClaim(state, entry);
    else if (isBidding(entry.body)) releaseClaim(state, entry, { kind: 'bid-outlived' });
    else if (entry.body.finished) updateClaim(state, entry, presentBoot(state));
    else if (!resumeClaim(state, service, entry)) isWaiting = true;
  }
  state.local.resumedAt = isWaiting ? null : changes;
}

/**
 * Handles a claim that arrived after the inventory, as when a repaired store gets it back from another host.
 */
function matchLateClaim(state: State, entry: ClaimEntry): void {
  if (!state.local.work.has(claimId(entry.row.id, entry.row.group))) matchClaim(state, entry);
}

/**
 * Starts the task of a claim of an earlier boot again, or releases the claim. Returns false to wait: a host
 * that was not heard yet has replaced the claim.
 */
function resumeClaim(state: State, service: Service, entry: ClaimEntry): boolean {
  if (service.schedule) {
    // A task that had begun is lost, and any other goes to the auction again (rule J1).
    releaseClaim(state, entry, { kind: 'run-over' });
    return true;
  }
  // Adopt running containers first: the store may be older than they are (rule C18).
  adoptUnclaimedContainers(state);
  const view = viewSlot(state, service, entry.row.id);
  const isDesiredHere = isSlotDesired(state, service, entry.row.id);
  const isOfNow = mayStartGeneration(state, service, entry.row.id, entry.row.group);
  // A task of the failed update does not replace a task of the last working version (rule C75).
  const isFallback = isOfNow && !isWantedGeneration(state, service, entry.row.id, entry.row.group);
  const holder = isFallback
    ? view.older.find(({ row }) => isFallbackGeneration(service, row.group))
    : view.holder;
  if (!isDesiredHere || !isOfNow || holder) {
    const unwanted: TaskReason = isDesiredHere ? { kind: 'outdated' } : unwantedSlotReason(state, service);
    releaseClaim(state, entry, holder ? { kind: 'taken-over' } : unwanted);
    return true;
  }
  if (isTakenByUnheardHost(state, entry)) return false;
  const id = claimId(entry.row.id, entry.row.group);
  if (isOneOff(service) || (neverRestarts(service) && hasTaskBegun(state, entry))) {
    // The restart has cut the task off, so the exit code that the engine shows is not its own.
    handleTaskEnd(state, adoptedWork(entry.row.id, entry.row.group, ''), entry, { kind: 'container-lost' });
    return true;
  }
  const refusal = capacityFilter.refuse(ownCandidateNow(state), singleTaskRequest(service, entry.row.id));
  if (refusal !== null) {
    releaseClaim(state, entry, { kind: 'no-room', text: refusal });
    return true;
  }
  const work = adoptedWork(entry.row.id, entry.row.group, newContainerName(state, service, entry.row.id));
  const served = servedPortsOf(state, service, entry.body);
  work.revival = { failedStarts: 0, served, hasWorked: isHealthy(entry.body) };
  const awaited = awaitedKnownDependency(state, service);
  // Remove the earlier container from the claim. Otherwise an agent that restarts now would report it as
  // lost.
  updateClaim(state, entry, {
    ...presentBoot(state),
    ...CLAIM_WITHOUT_CONTAINER,
    kept: stoppedContainerRecord(state, entry),
    run: CLAIM_PHASE.started,
    reason: awaited ?? { kind: 'resumed' },
  });
  state.local.work.set(id, work);
  if (awaited) setClaimWorkPhase(work, 'awaiting');
  else pullAndStart(state, service, work);
  return true;
}

/** The machine may have gone down between the start of a container and the next write of its claim. */
function hasTaskBegun({ local }: State, { row, body }: ClaimEntry): boolean {
  const isUnrecorded = ({ claim, name, state }: ObservedContainer): boolean =>
    claim === claimId(row.id, row.group) && state === 'exited' && name !== body.kept?.container;
  return body.container !== null || [...local.containers.values()].some(isUnrecorded);
}

const presentBoot = (state: State): { boot: string; engineStart: string } => ({
  boot: state.facts.boot,
  engineStart: state.local.engine?.startId ?? '',
});
