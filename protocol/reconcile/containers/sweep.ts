/**
 * Deals with this host's containers that no claim needs. A container gets its claim back if its slot is
 * wanted and free; else it is stopped.
 */

import { ownCandidateNow, singleTaskRequest } from '../../auction/candidates/candidates.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import type { ClaimWork } from '../../auction/claims/work.ts';
import { adoptedWork } from '../../auction/claims/work.ts';
import { ownClaim, writeClaim } from '../../auction/claims/write.ts';
import { capacityFilter } from '../../auction/filters/room.ts';
import { isWantedGeneration } from '../../auction/slots/rollout-rows.ts';
import { isSlotDesired, unheardHolders, viewSlot } from '../../auction/slots/slots.ts';
import { isFrozen } from '../../auction/standby/fence.ts';
import { releaseReasonOnStop } from '../../auction/start-order/stopping.ts';
import type { ClaimId, ObservedContainer } from '../../base/engine.ts';
import { claimId, slotService, splitClaimId } from '../../base/slot.ts';
import { requestFromEngine, type State } from '../../base/state.ts';
import { ownOpenRun } from '../../model/schedules/runs.ts';
import { isStopped, reservationsOf } from '../../model/services/read.ts';
import { isServiceOrObjectRow } from '../../model/services/rows.ts';
import { CLAIM_PHASE, hasWon, isClaimActive } from '../../rows/records/claim.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { isRemovedService } from '../../rows/records/service.ts';
import { containersKeptForLogs, mayKeepForLogs } from './kept.ts';
import { onContainerChanged } from './observe.ts';
import { stopGraceOf } from './plan.ts';
import { unneededSeededVolumes } from './record-anonymous.ts';
import { alwaysRestarts } from './restart-policy.ts';

/**
 * Writes claims for running containers that have no claim. This comes before any bid, since these containers
 * already use their capacity. Containers that wait to be stopped are checked again: their slot or port may
 * have become free since.
 */
export function adoptUnclaimedContainers(state: State): void {
  if (!state.local.hasInventory || !state.local.isReady) return;
  for (const container of state.local.containers.values()) {
    if (isNeeded(state, container) || isOfUnknownService(state, container)) continue;
    if (!state.local.ending.get(container.name)?.asked) adoptContainer(state, container);
  }
}

/** Stops containers that no claim needs. Called after each evaluation, and when the work timer fires. */
export function sweepContainers(state: State): void {
  if (!state.local.hasInventory || !state.local.isReady) return;
  const kept = containersKeptForLogs(state);
  for (const container of state.local.containers.values()) {
    const { name } = container;
    if (isNeeded(state, container) || kept.has(name)) state.local.ending.delete(name);
    else if (isOfUnknownService(state, container)) continue;
    else if (!isEnding(state, container) && !adoptContainer(state, container)) end(state, container);
  }
  for (const [name, ending] of state.local.ending) {
    if (ending.asked || state.now < ending.stopAt) continue;
    const { claim, graceMs } = ending;
    const container = state.local.containers.get(name);
    ending.asked = true;
    const keep = container?.state === 'running' && mayKeepForLogs(state, container);
    ending.keep = keep;
    const kill = container !== undefined && isFrozen(state, container);
    const flags = stopFlags(state, container, keep, kill);
    requestFromEngine(state, name, { op: 'stop', name, claim, graceMs, ...flags });
  }
}

function stopFlags(state: State, container: ObservedContainer | undefined, keep: boolean, kill: boolean) {
  const unneeded = container ? unneededSeededVolumes(state, container) : [];
  return { ...(keep && { keep }), ...(kill && { kill }), ...(unneeded.length > 0 && { unneeded }) };
}

/**
 * Removes ended containers on a read-only host, which frees space on its disk (rule V19). A container stays
 * while its claim does not tell how it ended. Otherwise a job that has finished would run again. It also
 * stops the containers of stopped and removed services, which needs no write.
 */
export function sweepWhileReadOnly(state: State): void {
  if (!state.local.hasInventory || !state.local.isReady) return;
  const kept = containersKeptForLogs(state);
  for (const container of state.local.containers.values()) {
    const { name, claim } = container;
    const isSpent = container.state === 'exited' && !kept.has(name) && !isClaimed(state, container);
    if (!isSpent && !runsUnwanted(state, container)) continue;
    if (state.local.ending.has(name) || isOfUnknownService(state, container)) continue;
    const graceMs = stopGraceOf(state, container);
    state.local.ending.set(name, { claim, stopAt: state.now, graceMs, asked: true });
    const kill = !isSpent && isFrozen(state, container);
    const keep = !isSpent && state.services.has(slotService(claim));
    const flags = stopFlags(state, container, keep, kill);
    requestFromEngine(state, name, { op: 'stop', name, claim, graceMs, ...flags });
  }
}

/**
 * A task that can finish runs on while its service is only stopped, since this host could not record that it
 * was cut short.
 */
function runsUnwanted(state: State, container: ObservedContainer): boolean {
  if (container.state !== 'running') return false;
  const id = slotService(container.claim);
  const service = state.services.get(id);
  if (!service) return isRemovedService(state.table, id);
  if (!isStopped(service) || !alwaysRestarts(service.spec)) return false;
  const entry = ownClaim(state, splitClaimId(container.claim));
  return !entry || releaseReasonOnStop(state, service, entry) !== null;
}

/**
 * Returns true if the stored claim is about this container, or may be: it may have started after the last
 * write.
 */
function isClaimed(state: State, { name, claim }: ObservedContainer): boolean {
  const body = ownClaim(state, splitClaimId(claim))?.body;
  return body !== undefined && hasWon(body) && (body.container ?? name) === name;
}

/**
 * Returns true if the container is being stopped. A container that has stopped and is kept for its logs does
 * not count, so that it can be removed once it is no longer kept.
 */
function isEnding({ local }: State, { name, state }: ObservedContainer): boolean {
  const ending = local.ending.get(name);
  return ending !== undefined && !(ending.keep && state === 'exited');
}

/** Returns true if a claim needs this container. A finished task needs its container for the output. */
function isNeeded(state: State, container: ObservedContainer): boolean {
  const work = state.local.work.get(container.claim);
  if (work) return work.container === container.name || work.replaces === container.name;
  const claim = ownClaim(state, splitClaimId(container.claim));
  return claim?.body.finished === true && claim.body.container === container.name;
}

/**
 * Returns true if this host does not know whether the service of a container exists, as after a lost store.
 * The container runs on until the host has compared its rows with a host that remembers (rule R14). It also
 * runs on while rows of the service are set aside for their future stamps (rule R13).
 */
function isOfUnknownService(state: State, container: ObservedContainer): boolean {
  const service = slotService(container.claim);
  const isKnown = state.services.has(service) || isRemovedService(state.table, service);
  if (isKnown) return false;
  const { synced, hasPast } = state.gossip;
  return !synced || !hasPast || isHeldAside(state, service);
}

export const runsUnknownService = (state: State): boolean =>
  [...state.local.containers.values()].some((container) => isOfUnknownService(state, container));

function isHeldAside({ table }: State, service: string): boolean {
  for (const row of table.aside.values()) if (isServiceOrObjectRow(row) && row.id === service) return true;
  return false;
}

/**
 * Writes the claim of a container again if its slot is still wanted and free, as after a lost store. Returns
 * false if the container is to be stopped.
 */
function adoptContainer(state: State, container: ObservedContainer): boolean {
  const { slot, generation } = splitClaimId(container.claim);
  const service = state.services.get(slotService(slot));
  // A removed host cannot write claims.
  if (!service || container.state !== 'running' || isRemovedHost(state.table, state.self)) return false;
  const held = ownClaim(state, { slot, generation });
  if (held && !isOutdated(state, held, container)) return isYetToMatch(state, held);
  if (!isWantedGeneration(state, service, slot, generation)) return false;
  // The container of an earlier run must not stand for the run that is due now.
  const run = ownOpenRun(state, service, slot);
  if (service.schedule && (run?.container !== container.name || run.result !== undefined)) return false;
  const view = viewSlot(state, service, slot);
  if (view.holder || !isSlotDesired(state, service, slot)) return false;
  // Wait: we will soon know whether the hosts that were not heard yet still run the slot.
  if (unheardHolders(state, slot, generation).length > 0) return true;
  // Later tasks may have taken the capacity. Do not count tasks that wait to start again, since they check
  // the capacity once more.
  const here = ownCandidateNow(state, ({ row }) => isWaiting(state, claimId(row.id, row.group)));
  if (capacityFilter.refuse(here, singleTaskRequest(service, slot)) !== null) return false;
  writeClaim(state, slot, generation, {
    run: CLAIM_PHASE.started,
    ran: true,
    movesWithGroup: true,
    finished: false,
    exitCode: undefined,
    ranOn: undefined,
    term: view.nextTerm,
    score: 0,
    boot: state.facts.boot,
    engineStart: state.local.engine?.startId ?? '',
    ...reservationsOf(service.spec.TaskTemplate),
    image: service.spec.TaskTemplate.ContainerSpec.Image,
    container: container.name,
    containerId: container.id,
    imageId: undefined,
    digests: undefined,
    address: null,
    ports: [],
    since: state.wall,
    attempts: undefined,
    reason: { kind: 'adopted' },
    why: undefined,
  });
  if (!ownClaim(state, { slot, generation })) return false;
  const work: ClaimWork = { ...adoptedWork(slot, generation, container.name), startedAt: state.now };
  state.local.work.set(container.claim, work);
  onContainerChanged(state, container);
  return true;
}

const isWaiting = ({ local }: State, claim: ClaimId): boolean => local.work.get(claim)?.phase === 'waiting';

/**
 * Returns true if the stored claim is older than the container, since the store has lost its latest rows
 * (rule C18). A release whose own container is being stopped is recent. Otherwise two containers of one claim
 * would replace each other for ever.
 */
const isOutdated = ({ local }: State, { row, body }: ClaimEntry, { name }: ObservedContainer): boolean =>
  !hasWon(body) &&
  body.container !== name &&
  !local.work.has(claimId(row.id, row.group)) &&
  !local.ending.has(body.container ?? '');

/** Returns true if the claim arrived after the inventory. The next tick compares the two. */
const isYetToMatch = (state: State, { row, body }: ClaimEntry): boolean =>
  isClaimActive(body) && !state.local.work.has(claimId(row.id, row.group));

/**
 * Schedules the stop of a container. A serving container stops only after a pause, in which clients forget
 * its address (rule C13).
 */
function end(state: State, container: ObservedContainer): void {
  const serves = container.state === 'running' && state.services.has(slotService(container.claim));
  const graceMs = stopGraceOf(state, container);
  const stopAt = state.now + (serves ? state.config.tunables.drainMs : 0);
  state.local.ending.set(container.name, { claim: container.claim, stopAt, graceMs, asked: false });
}
