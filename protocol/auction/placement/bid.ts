/** Writes this host's bid for a slot that the plan gives it, and begins the work on that claim. */

import type { ClaimId } from '../../base/engine.ts';
import type { FailureRecord } from '../../base/reasons/reason.ts';
import { claimId, type Slot, slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { taskId } from '../../base/task-id.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { bidDelayMs } from '../../gossip/bid-delay.ts';
import { floodWaitMs } from '../../gossip/spread.ts';
import { hostBody, hostName, liveHosts } from '../../membership/verdict/view.ts';
import { type Service, shortName } from '../../model/services/read.ts';
import { rerunOrderOf } from '../../model/volumes/repeat.ts';
import {
  type AuctionRecord,
  CLAIM_PHASE,
  CLAIM_WITHOUT_CONTAINER,
  isHealthy,
  isReleased,
} from '../../rows/records/claim.ts';
import { bodyByOrigin } from '../../rows/records/table.ts';
import { placementRequest } from '../candidates/candidates.ts';
import type { ClaimWork } from '../claims/work.ts';
import { type Claim, writeClaim } from '../claims/write.ts';
import { ensureImagePull } from '../images/pull.ts';
import { isDeployJob } from '../jobs/former-runs.ts';
import { serviceInSlot, wantedVersionClaims } from '../slots/rollout-rows.ts';
import { type SlotView, viewSlot } from '../slots/slots.ts';
import { predecessorPorts } from '../updates/listened.ts';
import { slotRollbackTarget } from '../updates/returns-to.ts';
import { constraintsOf } from './misplaced.ts';
import { MAX_EXPLAINED_BIDS, type Nomination } from './nominate.ts';
import { meetsRequirements } from './requirements.ts';

const MAX_REASONS = 100;
/** Limits the bids and loads in a claim: they are most of its size, and every claim goes to every host. */
const MAX_BIDS = 16;
/** All slots that are open together share this many bids, down to `MAX_EXPLAINED_BIDS` for each. */
const MAX_SHARED_BIDS = 320;
const MAX_REASON_LENGTH = 200;
const MAX_AMOUNT = 1_000;
const MAX_NAME_PART = 63;

export const canBid = (state: State): boolean =>
  state.local.hasInventory && state.local.isReady && state.local.engine !== null && !state.membership.isAway;

/** The bid waits until the engine has found all that the task and its required followers need. */
export function bidIfPlanned(state: State, service: Service, slot: Slot): void {
  const planned = state.openSlots.get(slot)?.planned;
  if (!planned?.nomination || !canBid(state)) return;
  if (meetsRequirements(state, placementRequest(state, service, slot)) !== true) return;
  const { nomination } = planned;
  planned.nomination = undefined;
  const view = viewSlot(state, service, slot);
  if (view.open && view.current.length === 0)
    bid(state, serviceInSlot(state, service, slot), view, nomination);
}

function bid(state: State, service: Service, view: SlotView, nomination: Nomination): void {
  const id = claimId(view.slot, service.generation);
  if (state.local.work.has(id) || runsUnclaimed(state, id)) return;
  const held = bodyByOrigin(state.table, 'claim', view.slot, service.generation, state.self);
  // Claims of an earlier boot are resumed or released by `reconcile/containers/adopt.ts`.
  if (held && !isReleased(held) && held.boot !== bootOf(state)) return;
  const body = bidBody(state, service, view, nomination);
  if (!held || isReleased(held) || held.score !== body.score || held.term !== body.term) {
    writeClaim(state, view.slot, service.generation, body);
  }
  state.local.work.set(id, createClaimWork(state, service, view, nomination));
  ensureImagePull(state, service);
}

/**
 * Returns true if the container of this claim already runs, and only the claim was lost with the store. That
 * container is adopted; a bid would start a second one beside it (rule C18).
 */
const runsUnclaimed = (state: State, id: ClaimId): boolean =>
  [...state.local.containers.values()].some(
    (seen) => seen.claim === id && seen.state === 'running' && !state.local.ending.has(seen.name),
  );

const bootOf = (state: State): string => state.facts.boot;

export function bidBody(state: State, service: Service, view: SlotView, nomination: Nomination): Claim {
  const held = bodyByOrigin(state.table, 'claim', view.slot, service.generation, state.self);
  return {
    run: CLAIM_PHASE.bidding,
    // A slot that has rolled back bids for its former version. The failed version would void a bid that never
    // ran (rules C5, D8).
    ran: held?.ran === true || service.generation !== state.services.get(service.id)?.generation,
    finished: false,
    exitCode: undefined,
    ranOn: undefined,
    repeats: rerunOrderOf(state, service)?.stamp,
    term: view.nextTerm,
    score: nomination.score,
    keepsSpread: true,
    movesWithGroup: true,
    boot: bootOf(state),
    engineStart: state.local.engine?.startId ?? '',
    memoryBytes: nomination.item.memoryBytes,
    nanoCpus: nomination.item.nanoCpus,
    usedBytes: held?.usedBytes,
    excludesCache: held?.excludesCache,
    kept: held?.kept,
    restarted: held?.kept && held.restarted,
    setAside: held?.kept && held.setAside,
    image: service.spec.TaskTemplate.ContainerSpec.Image,
    ...CLAIM_WITHOUT_CONTAINER,
    since: state.wall,
    attempts: attemptsIn(state, service, view.slot),
    crashLoop: held?.crashLoop,
    isJob: isDeployJob(state, service) || undefined,
    listenedBefore: predecessorPorts(state, service, view.slot),
    returnsTo: slotRollbackTarget(state, service, view.slot),
    lastExit: held?.lastExit,
    placed: constraintsOf(service).length > 0 ? 'fits' : undefined,
    lastFailure: lastSlotFailure(state, service, view.slot),
    why: undefined,
  };
}

/** Returns the latest failure of this slot on any host, unless the task has been healthy since. */
export function lastSlotFailure(state: State, service: Service, slot: Slot): FailureRecord | undefined {
  const latest = wantedVersionClaims(state, service, slot)
    .filter(({ body }) => body.lastFailure || isHealthy(body) || body.reason?.kind === 'run-over')
    .sort((a, b) => b.body.since - a.body.since);
  return latest[0]?.body.lastFailure;
}

/**
 * Returns how often this task was restarted, on whatever host. The restart policy counts the restarts on all
 * hosts.
 */
function attemptsIn(state: State, service: Service, slot: Slot): number | undefined {
  if (service.schedule) return undefined;
  const counts = wantedVersionClaims(state, service, slot).map(({ body }) => body.attempts ?? 0);
  return Math.max(0, ...counts) || undefined;
}

export function createClaimWork(
  state: State,
  service: Service,
  view: SlotView,
  nomination: Nomination,
): ClaimWork {
  const alone = nomination.alone || liveHosts(state).length === 1;
  const delayMs = alone ? 0 : floodWaitMs(state) + bidDelayMs(state);
  const share = Math.max(MAX_EXPLAINED_BIDS, Math.floor(MAX_SHARED_BIDS / state.openSlots.size));
  return {
    slot: view.slot,
    generation: service.generation,
    phase: 'delaying',
    container: newContainerName(state, service, view.slot),
    dueAt: state.now + delayMs,
    bidDelayMs: delayMs,
    rearmed: false,
    expiresAt: state.now + state.config.tunables.bidExpiryMs,
    startedAt: 0,
    reasons: reasonsOf(nomination, view.nextTerm, Math.min(MAX_BIDS, share)),
    bidders: nomination.ranking.map(({ host }) => host),
  };
}

/**
 * Collects what `shoal why` shows later. Lists and numbers are cut to what a row may contain, since a mesh
 * may be large and hosts may report any load.
 */
const reasonsOf = (nomination: Nomination, term: number, count: number): AuctionRecord => ({
  // Shows what every host would bid, since most of them write no bid (rule C14).
  bids: nomination.ranking.slice(0, count).map((ranked) => ({ ...ranked, term })),
  refused: nomination.refused
    .slice(0, MAX_REASONS)
    .map((r) => ({ ...r, reason: elideMiddle(r.reason, MAX_REASON_LENGTH) })),
  loads: Object.fromEntries(
    Object.entries(nomination.loads)
      .slice(0, count)
      .map(([host, [cpuMille, tasks]]) => [
        host,
        [Math.min(MAX_AMOUNT, cpuMille), Math.min(MAX_AMOUNT, tasks)],
      ]),
  ),
  decidedBy: nomination.decidedBy,
  movedFrom: undefined,
});

/**
 * Returns a new name for a container, `shop_web.3.TASK` as with Swarm. No name is tried twice, since a
 * foreign container may have it. The id of the task comes from this start of the agent, and a counter that
 * begins anew with each start.
 */
export function newContainerName(state: State, service: Service, slot: Slot): string {
  const index = slotIndex(slot);
  const place = hostBody(state, index) ? hostName(state, index) : index;
  const tail = taskId(slot, `${state.self} ${state.facts.nonce} ${state.nextToken++}`);
  const [stack, name] = [service.stack ?? '', shortName(service)].map((part) => part.slice(0, MAX_NAME_PART));
  const full = `${stack ? `${stack}_` : ''}${name}.${place.slice(0, MAX_NAME_PART)}.${tail}`;
  // A second service with the same name is shown as `web~2` (rule R3), and engines refuse a `~`.
  return full.replace(/[^\w.-]/g, '-');
}
