/**
 * Lists the slots of a service, and computes for each one who holds it, who serves it and whether hosts may
 * bid for it.
 */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotIndex, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { lacksAgentOrEngine } from '../../membership/verdict/endpoints.ts';
import { isShuttingDown } from '../../membership/verdict/shutdown.ts';
import { availabilityOf, isDrained, liveHosts } from '../../membership/verdict/view.ts';
import { type DueTask, dueJobTasks } from '../../model/schedules/due.ts';
import { hostAttributes } from '../../model/services/constraints/describe.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { isGlobal, isStopped, type Service } from '../../model/services/read.ts';
import { isRunLostByFailover } from '../../model/volumes/repeat.ts';
import {
  hasWon,
  highestStartedTerm,
  isClaimStarting,
  isHealthy,
  isReleased,
  MAX_CLAIM_TERM,
} from '../../rows/records/claim.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { type ClaimEntry, compareClaims } from '../claims/order.ts';
import { claimStatus, isClaimAwaited, isDnsLastResort } from '../claims/status.ts';
import { hasTurnedUnhealthy } from '../claims/unhealthy.ts';
import { awaitedDependencyOfSlot } from './dependencies.ts';
import { isRunningJob } from './one-off.ts';
import { isClaimOnOutdatedCopy } from './outdated-copy.ts';
import { isWantedGeneration, rolloutAllows, wantedVersionClaims, yieldsRequests } from './rollout-rows.ts';
import { hasLeaderMovedAway } from './together.ts';

export interface SlotView {
  slot: Slot;
  /** claims of the wanted version that count, best first */
  current: ClaimEntry[];
  /** the best claim of `current` that has started */
  holder: ClaimEntry | undefined;
  /** claims of older versions that run: they serve until they are replaced */
  older: ClaimEntry[];
  /**
   * claims that run on drained or ruled-out hosts, or away from their data or their leader: they serve until
   * they are replaced
   */
  leaving: ClaimEntry[];
  /** a host may return with the task, or runs a newer version that is not known here yet */
  blocked: boolean;
  /** term of a new bid: above every term in which a claim of this version has run */
  nextTerm: number;
  /** hosts may bid for the slot */
  open: boolean;
}

/**
 * Returns the slots that the specification asks for. A global service has one for each host that meets its
 * constraints.
 */
export function specifiedSlots(state: State, service: Service): readonly Slot[] {
  if (!isGlobal(service.spec)) return service.slots;
  return liveHosts(state)
    .filter((host) => isGlobalHost(state, service, host))
    .map((host) => slotOf(service.id, host));
}

/**
 * Returns the slots that are to be filled now. A stopped service has none, nor has a scheduled job between
 * its runs.
 */
export function desiredSlots(state: State, service: Service): readonly Slot[] {
  if (isStopped(service)) return [];
  const slots = specifiedSlots(state, service);
  return service.schedule ? dueJobTasks(state, service, slots).map(({ slot }) => slot) : slots;
}

/** Like `desiredSlots`, but for a stopped service returns the slots of its next start. */
export const slotsWhenStarted = (state: State, service: Service): readonly Slot[] =>
  (service.schedule ? desiredSlots : specifiedSlots)(state, service);

/** Returns the task of a scheduled job that is wanted in this slot now. */
export function dueScheduledTask(state: State, service: Service, slot: Slot): DueTask | undefined {
  if (!service.schedule || isStopped(service) || !isSlotSpecified(state, service, slot)) return undefined;
  const slots = isGlobal(service.spec) ? [slot] : service.slots;
  return dueJobTasks(state, service, slots).find((task) => task.slot === slot);
}

export const isSlotDesired = (state: State, service: Service, slot: Slot): boolean =>
  service.schedule
    ? dueScheduledTask(state, service, slot) !== undefined
    : !isStopped(service) && isSlotSpecified(state, service, slot);

export function isSlotSpecified(state: State, service: Service, slot: Slot): boolean {
  const index = slotIndex(slot);
  if (isGlobal(service.spec)) return liveHosts(state).includes(index) && isGlobalHost(state, service, index);
  const number = Number(index);
  return Number.isInteger(number) && number >= 1 && number <= service.slots.length;
}

function isGlobalHost(state: State, service: Service, host: HostId): boolean {
  if (isDrained(state, host)) return false;
  const slot = slotOf(service.id, host);
  if (
    availabilityOf(state, host) === 'pause' &&
    !entriesOf(state.table, 'claim', slot).some(({ body }) => hasWon(body))
  )
    return false;
  const { constraints } = service;
  return constraints.length === 0 || unmetConstraint(hostAttributes(state, host), constraints) === null;
}

/** Computes from all claims on a slot how it stands, as this host sees it. */
export function viewSlot(state: State, service: Service, slot: Slot): SlotView {
  state.effort.viewedSlots += 1;
  const current: ClaimEntry[] = [];
  const older: ClaimEntry[] = [];
  const leaving: ClaimEntry[] = [];
  let blocked = false;
  let highestTerm = -1;
  // One pass does it all, since this function is called more often than any other about services.
  for (const entry of entriesOf(state.table, 'claim', slot)) {
    const { row, body } = entry;
    const { counts, opensAt } = claimStatus(state, entry);
    const isRunning = hasWon(body);
    const isCurrent = isWantedGeneration(state, service, slot, row.group);
    if (isCurrent) highestTerm = Math.max(highestTerm, highestStartedTerm(body));
    if (isCurrent && isRunLostByFailover(state, service, body)) continue;
    if (!isRunning && state.openSlots.get(slot)?.expired?.includes(row)) continue;
    if (!counts) blocked ||= isRunning && state.now < opensAt;
    else if (isDrained(state, row.origin)) {
      if (isRunning) leaving.push(entry);
    } else if (
      isRunning &&
      ((isCurrent && body.placed === 'leaves') ||
        isMisplaced(state, service, entry) ||
        leavesForShutdown(state, service, entry))
    )
      leaving.push(entry);
    else if (isCurrent && !isReleased(body)) current.push(entry);
    else if (row.group < service.generation && isRunning) {
      // A task that has finished serves nothing, so its successor needs no permission.
      if (!body.finished) older.push(entry);
    }
    // The claim is of a newer version, whose specification has not arrived here yet.
    else if (row.group > service.generation && isRunning) blocked = true;
  }
  current.sort(compareClaims);
  const holder = current.find((entry) => hasWon(entry.body));
  const nextTerm = Math.min(MAX_CLAIM_TERM, highestTerm + 1);
  const isMoving = leaving.some(({ row }) => row.group === service.generation);
  const allowed = older.length === 0 || isMoving || rolloutAllows(state, service, slot);
  const open = holder === undefined && !blocked && allowed && !isRunBegun(state, service, slot);
  const isWaiting =
    open &&
    (awaitedDependencyOfSlot(state, service, slot) !== null ||
      leaving.some(({ body }) => isRunningJob(service, body)));
  return { slot, current, holder, older, leaving, blocked, nextTerm, open: open && !isWaiting };
}

/** A task of a scheduled job begins once, whatever becomes of its claim (rule J1). */
const isRunBegun = (state: State, service: Service, slot: Slot): boolean =>
  dueScheduledTask(state, service, slot)?.stage === 'running';

const leavesForShutdown = (state: State, service: Service, { row, body }: ClaimEntry): boolean =>
  isShuttingDown(state, row.origin) && !body.finished && !isGlobal(service.spec);

const isMisplaced = (state: State, service: Service, entry: ClaimEntry): boolean =>
  isClaimOnOutdatedCopy(state, service, entry) || hasLeaderMovedAway(state, entry.row.id, entry.row.origin);

/**
 * Returns true if a host that is not heard yet has replaced this claim. Starting its task now could make two
 * of them run.
 */
export const isTakenByUnheardHost = (state: State, { row, body }: ClaimEntry): boolean =>
  unheardHolders(state, row.id, row.group).some((other) => other.body.term > body.term);

/**
 * Returns claims of this generation that do not count now, but whose hosts may still run the slot. Older
 * generations are left out, since this one is to replace them.
 */
export const unheardHolders = (state: State, slot: Slot, generation: Generation): ClaimEntry[] =>
  entriesOf(state.table, 'claim', slot).filter(
    (entry) => entry.row.group === generation && hasWon(entry.body) && isClaimAwaited(state, entry),
  );

/** Returns the claim that DNS answers with: the best healthy one of the slot, of whatever version. */
export function servingClaim(state: State, slot: Slot): ClaimEntry | undefined {
  let best: ClaimEntry | undefined;
  for (const entry of entriesOf(state.table, 'claim', slot))
    if (isServing(state, entry) && (!best || isPreferred(state, entry, best))) best = entry;
  return best;
}

/**
 * Returns the best claim of the slot whose container runs but is not healthy (rule N11). One that was healthy
 * before comes first (rule C54).
 */
export const runningUnreadyClaim = (state: State, slot: Slot): ClaimEntry | undefined =>
  entriesOf(state.table, 'claim', slot)
    .filter(({ body }) => isClaimStarting(body) && body.container !== null && !body.finished)
    .filter((entry) => claimStatus(state, entry).serves)
    .sort(
      (a, b) =>
        Number(hasTurnedUnhealthy(b.body)) - Number(hasTurnedUnhealthy(a.body)) || compareClaims(a, b),
    )[0];

/**
 * Returns the claim of the slot whose container is healthy, or else one that has been healthy and still runs.
 */
export function onceHealthyClaim(state: State, slot: Slot): ClaimEntry | undefined {
  const other = runningUnreadyClaim(state, slot);
  return servingClaim(state, slot) ?? (other && hasTurnedUnhealthy(other.body) ? other : undefined);
}

/** Returns the slot's claim that DNS still answers with, although it no longer holds the slot (rule V21). */
export function dnsLastResortClaim(state: State, slot: Slot): ClaimEntry | undefined {
  const claim = servingClaim(state, slot);
  return claim && isDnsLastResort(state, claim) ? claim : undefined;
}

/**
 * Compares two claims as `compareClaims` does, but within a version prefers a host whose agent works. Nobody
 * knows whether the container of the other one still runs, since its host may have restarted.
 */
function isPreferred(state: State, entry: ClaimEntry, best: ClaimEntry): boolean {
  if (isDnsLastResort(state, entry) !== isDnsLastResort(state, best)) return isDnsLastResort(state, best);
  if (entry.body.isNotListening !== best.body.isNotListening) return best.body.isNotListening === true;
  if (yieldsRequests(state, entry) !== yieldsRequests(state, best)) return yieldsRequests(state, best);
  const [isHidden, isBestHidden] = [entry, best].map(({ row }) => lacksAgentOrEngine(state, row.origin));
  const isSameVersion = entry.row.group === best.row.group;
  return isSameVersion && isHidden !== isBestHidden ? !isHidden : compareClaims(entry, best) < 0;
}

const isServing = (state: State, entry: ClaimEntry): boolean =>
  isHealthy(entry.body) && !entry.body.finished && claimStatus(state, entry).serves;

/** Returns all claims of the wanted version that run on hosts which are there. */
export const runningClaims = (state: State, service: Service): ClaimEntry[] =>
  desiredSlots(state, service).flatMap((slot) =>
    wantedVersionClaims(state, service, slot).filter(
      (entry) => hasWon(entry.body) && claimStatus(state, entry).counts,
    ),
  );
