/**
 * Moves tasks to even out a service, or to give a newcomer its share: offers own tasks, accepts offers of
 * other hosts, and ends each move (rules C41 to C43, C65).
 */

import { antiAffinityKeysOf } from '../../auction/candidates/anti-affinity.ts';
import { ownCandidate, singleTaskRequest } from '../../auction/candidates/candidates.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { updateClaim, writeClaim } from '../../auction/claims/write.ts';
import type { Candidate } from '../../auction/filters/filter.ts';
import { filterRefusal } from '../../auction/filters/index.ts';
import { servicesWithFailedPull } from '../../auction/images/reports.ts';
import { releaseClaim } from '../../auction/placement/auction.ts';
import { candidatesAfterMoves, canRebalanceTo, rebalanceGain } from '../../auction/placement/balance.ts';
import { bidBody, canBid, createClaimWork } from '../../auction/placement/bid.ts';
import {
  backOffOffers,
  forgetDeclinedOffers,
  isOfferBackedOff,
} from '../../auction/placement/move-pauses.ts';
import { moveOfferIn, offerSuccessor } from '../../auction/placement/moves.ts';
import {
  isMeshUnsettled,
  isRebalanceHost,
  noteNewcomers,
  noteNewcomerTookTask,
} from '../../auction/placement/newcomers.ts';
import { nominate } from '../../auction/placement/nominate.ts';
import { decidingCriterion, rankMeasures, SPREAD_CRITERIA } from '../../auction/placement/rank.ts';
import { isRivalReached } from '../../auction/placement/release-claim.ts';
import { meetsRequirements } from '../../auction/placement/requirements.ts';
import { preferredSite } from '../../auction/placement/stack-site.ts';
import { viewSlot } from '../../auction/slots/slots.ts';
import type { HostId } from '../../base/identity.ts';
import { claimId, slotService } from '../../base/slot.ts';
import { isInSortedList } from '../../base/sorted-list.ts';
import type { State } from '../../base/state.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { confirmedSiteOf } from '../../membership/verdict/sites.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { hostWithDirectMounts } from '../../model/objects/files/live-path.ts';
import type { Service } from '../../model/services/read.ts';
import { reserveClaimAddress } from '../../network/overlay/address.ts';
import { CLAIM_PHASE, isHealthy } from '../../rows/records/claim.ts';
import type { MoveOffer } from './local.ts';
import { isBeingPlaced, isServiceSteady, mayAutoMove, mayRebalanceForSpread } from './movable.ts';
import { pullAndStart } from './work.ts';

/** Most tasks that one host offers at a time. */
const MAX_OFFERS = 8;
/**
 * The other host has this long to accept an offer, and its healthy container this long to answer this host.
 */
const TIMEOUT_MS = 10_000;
/** Pause after a check that found nothing to offer, or after an offer that was not accepted. */
const PAUSE_MS = 5_000;
/** Loads and pauses change without a row, so a host at rest still searches for moves this often. */
const IDLE_SEARCH_MS = 60_000;

/** Called once a second. */
export function rebalance(state: State): void {
  if (!canBid(state)) return;
  const { rebalancing } = state.local;
  if (rebalancing.arrivals.newcomers.size > 0) rebalancing.searched = null;
  noteNewcomers(state, rebalancing.arrivals);
  if (rebalancing.lookedAt !== state.table.changes) followOffers(state);
  if (isSearchDue(state)) offerTasks(state);
}

function isSearchDue({ local, now, table, membership, config }: State): boolean {
  const { offerAt, offers, searched } = local.rebalancing;
  if (now < offerAt || offers.size >= MAX_OFFERS) return false;
  if (now < membership.startedAt + config.tunables.rebalanceAfterMs) return false;
  return searched?.changes !== table.changes || now >= searched.at + IDLE_SEARCH_MS;
}

const offersOf = (state: State): ClaimEntry[] =>
  [...state.table.claimsByOrigin.keys()]
    .flatMap((host) => claimsOfHost(state, host).filter(moveOfferIn))
    .filter(({ row }) => isInSortedList(liveHosts(state), row.origin))
    .sort((a, b) => Number(a.row.origin > b.row.origin) - Number(a.row.origin < b.row.origin));

const serviceOf = (state: State, { row }: ClaimEntry): Service | undefined =>
  state.services.get(slotService(row.id));

function followOffers(state: State): void {
  const { rebalancing } = state.local;
  const before = rebalancing.offers;
  const offers = offersOf(state);
  rebalancing.offers = new Map();
  rebalancing.lookedAt = offers.length === 0 ? state.table.changes : null;
  for (const holder of offers) {
    const to = moveOfferIn(holder)?.to ?? '';
    const id = claimId(holder.row.id, holder.row.group);
    if (offerSuccessor(state, holder)) noteNewcomerTookTask(state, rebalancing.arrivals, to);
    if (to === state.self) accept(state, holder);
    if (holder.row.origin !== state.self) continue;
    // An offer of an earlier start of the agent is taken back.
    const offer = before.get(id);
    const step = offer ? nextStep(state, holder, offer) : 'take back';
    if (offer && step === 'wait') rebalancing.offers.set(id, offer);
    else endOffer(state, holder, to, step);
  }
}

type Step = 'wait' | 'hand over' | 'take back' | 'give up';

function nextStep(state: State, holder: ClaimEntry, offer: MoveOffer): Step {
  const service = serviceOf(state, holder);
  if (!service || !mayAutoMove(state, service) || !isRebalanceHost(state, offer.to)) return 'take back';
  const { holder: present, current } = viewSlot(state, service, holder.row.id);
  if (present !== holder) return 'take back';
  const next = offerSuccessor(state, holder);
  if (!next) return state.now < offer.at + TIMEOUT_MS ? 'wait' : 'take back';
  if (!current.includes(next) || next.body.finished) return 'give up';
  if (!isHealthy(next.body)) return next.body.lastFailure || offer.healthy ? 'give up' : 'wait';
  offer.healthy ??= { at: state.now, container: next.body.container };
  if (offer.healthy.container !== next.body.container) return 'give up';
  const provenAt = offer.healthy.at + state.config.tunables.movedTaskMs;
  if (isRivalReached(state, next) && state.now >= provenAt) return 'hand over';
  return state.now < provenAt + TIMEOUT_MS ? 'wait' : 'give up';
}

function endOffer(state: State, holder: ClaimEntry, to: HostId, step: Step): void {
  const { rebalancing } = state.local;
  const newcomer = rebalancing.arrivals.newcomers.get(to);
  const service = serviceOf(state, holder);
  if (step === 'hand over') {
    if (service) forgetDeclinedOffers(state, service, to);
    releaseClaim(state, holder, { kind: 'moved', to });
    // The host gets tasks for as long as moves succeed.
    if (newcomer) newcomer.from = state.now;
    return;
  }
  updateClaim(state, holder, { reason: undefined });
  if (service) backOffOffers(state, service, to, step === 'give up' ? 'failed' : 'declined');
  rebalancing.offerAt = state.now + PAUSE_MS;
}

/**
 * Starts an offered task here if that still evens out the hosts: other hosts may have offered tasks at the
 * same moment.
 */
function accept(state: State, holder: ClaimEntry): void {
  const { id: slot, group: generation, origin: from } = holder.row;
  const service = serviceOf(state, holder);
  const id = claimId(slot, generation);
  if (!service || state.local.work.has(id) || !isRebalanceHost(state, state.self) || isMeshUnsettled(state))
    return;
  const view = viewSlot(state, service, slot);
  if (view.holder !== holder || view.nextTerm !== moveOfferIn(holder)?.term) return;
  // If the move fails, this host gives way again, and for that it must reach the holder (rule C10).
  if (
    !mayAutoMove(state, service) ||
    meetsRequirements(state, service) !== true ||
    !isRivalReached(state, holder)
  )
    return;
  const accepted = offersOf(state).filter((one) => offerSuccessor(state, one));
  if (
    rebalanceGain(
      hostsFor(state, service, candidatesAfterMoves(state, accepted)),
      { ...singleTaskRequest(service, slot), antiAffinity: antiAffinityKeysOf(service) },
      from,
      state.self,
    ) === 0
  )
    return;
  // Tasks that are on their way to other hosts still run here, and their moves may fail (rule C16).
  if (filterRefusal(ownCandidate(state), singleTaskRequest(service, slot))) return;
  const [nomination] = nominate(state, service, [slot]);
  if (!nomination) return;
  const work = { ...createClaimWork(state, service, view, nomination), generation };
  if (work.reasons) work.reasons.movedFrom = from;
  // No other host may take the task, so there is no bid and no bid delay.
  const body = bidBody(state, service, view, nomination);
  writeClaim(state, slot, generation, {
    ...body,
    run: CLAIM_PHASE.started,
    ran: true,
    lastFailure: undefined,
    address: reserveClaimAddress(state, service, slot),
  });
  state.local.work.set(id, work);
  pullAndStart(state, service, work);
}

/**
 * A service that prefers a site is evened out only within each site (rule C63). Hosts that get none of its
 * tasks now count as paused, so that no move waits for them.
 */
function hostsFor(state: State, service: Service, hosts: Candidate[]): Candidate[] {
  const { newcomers } = state.local.rebalancing.arrivals;
  const isOpen = (host: HostId): boolean =>
    isRebalanceHost(state, host) &&
    state.now >= (newcomers.get(host)?.from ?? 0) &&
    !isOfferBackedOff(state, service, host);
  const hasSite = preferredSite(state, service) !== null;
  return hosts
    .filter(({ site }) => !hasSite || site === confirmedSiteOf(state, state.self))
    .map((one) => (isOpen(one.host) ? one : { ...one, paused: true }));
}

interface Movable {
  service: Service;
  claims: ClaimEntry[];
  /** its tasks may also move to hosts that are no newcomers */
  evensOut: boolean;
}

function ownMovable(state: State): Movable[] {
  const hasNewcomers = state.local.rebalancing.arrivals.newcomers.size > 0;
  const healthy = claimsOfHost(state, state.self).filter(
    ({ body }) => isHealthy(body) && !body.finished && !body.reason,
  );
  return [...Map.groupBy(healthy, (claim) => serviceOf(state, claim))].flatMap(([service, claims]) => {
    if (!service) return [];
    const mayBeCrowded = claims.length > 1 || singleTaskRequest(service, '').spreadOver.length > 0;
    if (!(mayBeCrowded || hasNewcomers) || !mayAutoMove(state, service) || !isServiceSteady(state, service))
      return [];
    const evensOut = mayBeCrowded && mayRebalanceForSpread(state, service) && !isBeingPlaced(state, service);
    return { service, evensOut, claims: claims.filter((claim) => isOnlyClaim(state, service, claim)) };
  });
}

function offerTasks(state: State): void {
  const { rebalancing } = state.local;
  if (!isRebalanceHost(state, state.self) || isMeshUnsettled(state)) return;
  rebalancing.searched = { at: state.now, changes: state.table.changes };
  const movable = ownMovable(state);
  while (movable.length > 0 && rebalancing.offers.size < MAX_OFFERS) {
    // Offers of other hosts count only once they are accepted. Otherwise two offers could each be justified
    // only by the other.
    const planned = offersOf(state).filter(
      (one) => one.row.origin === state.self || offerSuccessor(state, one),
    );
    const hosts = candidatesAfterMoves(state, planned);
    const moves = movable.flatMap((one) => movesOf(state, one, hosts));
    const [best] = moves.filter(({ gain }) => gain > 0).sort((a, b) => b.gain - a.gain);
    if (!best) break;
    best.claims.shift();
    offer(state, best.service, best.claim, best.to);
  }
  if (rebalancing.offers.size > 0) return;
  const arrivals = [...rebalancing.arrivals.newcomers.values()].map(({ from }) => from);
  rebalancing.offerAt = Math.min(state.now + PAUSE_MS, ...arrivals.filter((at) => at > state.now));
}

/** Only this number of the emptiest hosts are tried. That limits the work in a large mesh. */
const MAX_TARGETS = 16;

function movesOf(state: State, { service, claims, evensOut }: Movable, hosts: Candidate[]) {
  // The tasks of one service are equivalent, so one stands for all.
  const [claim] = claims;
  if (!claim) return [];
  // A crash loop counts as a failed move, or the task would return to that host whenever the loop is
  // forgotten. A missing image needs no pause, since that host reports it until a pull has worked.
  for (const { host, quarantine } of hosts) {
    const isCrashing = quarantine.has(service.id) && !servicesWithFailedPull(state, host).has(service.id);
    if (isCrashing) backOffOffers(state, service, host, 'failed');
  }
  const { newcomers } = state.local.rebalancing.arrivals;
  const item = {
    ...singleTaskRequest(service, claim.row.id),
    antiAffinity: antiAffinityKeysOf(service),
    pathsOn: hostWithDirectMounts(state, service),
  };
  const among = hostsFor(state, service, hosts);
  const measures = rankMeasures(item, among, SPREAD_CRITERIA);
  return among
    .filter((one) => (evensOut || newcomers.has(one.host)) && canRebalanceTo(one, item))
    .sort((a, b) => decidingCriterion(measures, b, a).lead || a.tasks - b.tasks)
    .slice(0, MAX_TARGETS)
    .map(({ host: to }) => {
      const gain = rebalanceGain(among, item, state.self, to, newcomers.has(to));
      return { service, claims, claim, to, gain };
    });
}

function isOnlyClaim(state: State, service: Service, claim: ClaimEntry): boolean {
  const { current } = viewSlot(state, service, claim.row.id);
  return current.length === 1 && current[0] === claim;
}

function offer(state: State, service: Service, claim: ClaimEntry, to: HostId): void {
  const { nextTerm: term } = viewSlot(state, service, claim.row.id);
  updateClaim(state, claim, { reason: { kind: 'offered', to, term } });
  state.local.rebalancing.offers.set(claimId(claim.row.id, claim.row.group), { to, at: state.now });
}
