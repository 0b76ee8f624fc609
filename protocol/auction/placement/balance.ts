/**
 * Decides whether a move of one task evens out the hosts (rules C42, C65). Measured load can prevent a move,
 * but never causes one. The measures are, in this order: how evenly the service is spread over zones, then
 * over hosts, then reservations, then the number of tasks. A move improves one measure and worsens no earlier
 * one, so no task moves back.
 */

import type { HostId } from '../../base/identity.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { formatBytes } from '../../base/text/bytes.ts';
import { quorumPeerTasksOn } from '../candidates/anti-affinity.ts';
import { addTaskToCandidate, candidatesOf, singleTaskRequest } from '../candidates/candidates.ts';
import { hasIdleCpuFor } from '../candidates/loads.ts';
import { hasMemoryFor } from '../candidates/memory.ts';
import { replicasOn, spreadZoneOf } from '../candidates/spread.ts';
import type { ClaimEntry } from '../claims/order.ts';
import type { Candidate, TaskRequest } from '../filters/filter.ts';
import { filterRefusal } from '../filters/index.ts';
import { moveOfferIn, offerSuccessor } from './moves.ts';
import { decidingCriterion, rankMeasures, SPREAD_CRITERIA } from './rank.ts';
import { hasReservations, reservedShare } from './score.ts';

/** Hosts count as even if the emptier one has this much of what the fuller one has. */
const EVEN = 0.9;

/** Describes the hosts as they will be once the offered tasks have moved. */
export function candidatesAfterMoves(state: State, offers: readonly ClaimEntry[]): Candidate[] {
  const moving = new Set(offers);
  const hosts = candidatesOf(state, (claim) => moving.has(claim));
  for (const holder of offers) {
    const service = state.services.get(slotService(holder.row.id));
    const to = hosts.find(({ host }) => host === moveOfferIn(holder)?.to);
    if (service && to && !offerSuccessor(state, holder))
      addTaskToCandidate(to, singleTaskRequest(service, holder.row.id));
  }
  return hosts;
}

/**
 * Returns how much the move improves the balance, for comparison with other moves; 0: the task stays.
 * `countsLoad`: reservations and the number of tasks may justify the move too.
 */
export function rebalanceGain(
  hosts: readonly Candidate[],
  item: TaskRequest,
  source: HostId,
  target: HostId,
  countsLoad = true,
): number {
  const [from, to] = [source, target].map((id) => hosts.find(({ host }) => host === id));
  if (!from || !to) return 0;
  const { entry, lead } = decidingCriterion(rankMeasures(item, hosts, SPREAD_CRITERIA), to, from);
  if (lead < 0 || (lead === 0 && !countsLoad) || !canRebalanceTo(to, item)) return 0;
  const replicas = (host: Candidate): number => replicasOn(host, item.service);
  if (entry === 'zones') return 2 + lead + 1 / (1 + replicas(to));
  // Compare only with hosts of the two zones involved, since zones may differ in size.
  const zones = [from, to].map((host) => spreadZoneOf(host, item.spreadOver));
  // A host with more replicas can give one away, even if it could not take another.
  const isCompared = (host: Candidate): boolean =>
    canRebalanceTo(host, item) || (!host.paused && replicas(host) > replicas(from));
  const others = (): Candidate[] =>
    hosts.filter(
      (host) => host === from || (zones.includes(spreadZoneOf(host, item.spreadOver)) && isCompared(host)),
    );
  if (lead > 0) {
    const [high, low] = [replicas(from), replicas(to)];
    return isFinalMove(high, low, others().map(replicas)) ? 2 - low / high : 0;
  }
  if (source === item.pathsOn) return 0;
  // A host with more replicas gives first. Otherwise it would have to refill this host afterwards.
  const besideTarget = hosts.filter(
    (host) => spreadZoneOf(host, item.spreadOver) === spreadZoneOf(to, item.spreadOver),
  );
  if (besideTarget.some((host) => replicas(host) > replicas(from))) return 0;
  if (quorumPeerTasksOn(to, item) > quorumPeerTasksOn(from, item)) return 0;
  return hasReservations(item)
    ? gainBy((host) => reservedShare(host), reservedShare(to, item), from, to, others)
    : gainBy(({ tasks }) => tasks, to.tasks + 1, from, to, others);
}

export const canRebalanceTo = (host: Candidate, item: TaskRequest): boolean =>
  !host.slots.has(item.slot) && whyNoRebalanceTo(host, item) === null;

/** Returns why a task that runs well elsewhere does not move to this host, or null. */
export function whyNoRebalanceTo(host: Candidate, item: TaskRequest): string | null {
  if (host.diskPressure > 0) return 'its disk is nearly full';
  const refusal = host.quarantine.get(item.service) ?? filterRefusal(host, item)?.reason;
  if (refusal !== undefined) return refusal;
  if (host.strain.includes('memory') || host.headroomBytes <= 0) return 'its memory is nearly full';
  if (!hasIdleCpuFor(host, item)) return 'it has too little idle CPU';
  return hasMemoryFor(host, item) ? null : `it cannot spare ${formatBytes(host.needOf(item))} of memory`;
}

const meanOf = (values: number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

/**
 * True if no later move must make up for this one. Only the fullest and the emptiest host may pass the mean.
 */
function isFinalMove(high: number, low: number, counts: number[]): boolean {
  const mean = meanOf(counts);
  const mayGive = high - 1 >= mean || high === Math.max(...counts);
  const mayTake = low + 1 <= mean || low === Math.min(...counts);
  return mayGive && mayTake;
}

/**
 * Returns 0 to 1. A task moves only from a host above the mean to a host below it. Otherwise the first host
 * to offer would give too many tasks, and the remaining hosts none. `after`: the load of the new host with
 * the task.
 */
function gainBy(
  loadOf: (host: Candidate) => number,
  after: number,
  from: Candidate,
  to: Candidate,
  others: () => Candidate[],
): number {
  const [high, low] = [loadOf(from), loadOf(to)];
  if (after >= high || low >= EVEN * high) return 0;
  const mean = meanOf(others().map(loadOf));
  return low < mean && mean < high ? 1 - low / high : 0;
}
