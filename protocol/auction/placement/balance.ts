/**
 * Decides whether a move of one task evens out the hosts (rule C42). Only published rows count, and no measured load, so the two hosts
 * agree. The measures are, in this order: how evenly the service is spread over zones, then over hosts, then reservations, then the
 * number of tasks. A move improves one measure and worsens no earlier one, so no task moves back.
 */

import type { HostId } from '../../base/identity.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { attributeOf } from '../../model/services/constraints/parse.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { candidatesOf, itemOf, reserve } from './candidates.ts';
import type { Candidate, Item } from './constraints/filter.ts';
import { firstRefusal } from './constraints/index.ts';
import { tasksAmong } from './kin.ts';
import { offerIn, successorOf } from './moves.ts';
import { hasReservations, reservedShare } from './score.ts';
import { spreadFactors } from './spread.ts';

/** Hosts count as even if the emptier one has this much of what the fuller one has. */
const EVEN = 0.9;
/** A host whose memory is this full gets no task that runs well elsewhere. */
const FULL_MILLE = 900;

/** Describes the hosts as they will be once the offered tasks have moved. */
export function hostsAfter(state: State, offers: readonly ClaimEntry[]): Candidate[] {
  const moving = new Set(offers);
  const hosts = candidatesOf(state, (claim) => moving.has(claim));
  for (const holder of offers) {
    const service = state.services.get(slotService(holder.row.id));
    const to = hosts.find(({ host }) => host === offerIn(holder)?.to);
    if (service && to && !successorOf(state, holder)) reserve(to, itemOf(service, holder.row.id));
  }
  return hosts;
}

/** Returns how much the move improves the balance, for comparison with other moves; 0: the task stays. */
export function gainOf(hosts: readonly Candidate[], item: Item, source: HostId, target: HostId): number {
  const [from, to] = [source, target].map((id) => hosts.find(({ host }) => host === id));
  if (!from || !to || !isWelcome(to, item)) return 0;
  if (tasksAmong(to, item.kin?.alike) > tasksAmong(from, item.kin?.alike)) return 0;
  const replicas = (host: Candidate): number => host.tasksOf.get(item.service) ?? 0;
  const isCloser = item.spreadOver.length > 0 ? comparePlaces(hosts, item, from, to) : 0;
  if (isCloser !== 0) return isCloser > 0 ? 3 : 0;
  if (replicas(to) >= replicas(from)) return 0;
  const placeOf = (host: Candidate): string =>
    item.spreadOver
      .map((one) => attributeOf(host, one))
      .join()
      .toLowerCase();
  // Compare only with hosts of the two zones involved, since zones may differ in size.
  const places = [from, to].map(placeOf);
  const others = (): Candidate[] =>
    hosts.filter((host) => host === from || (places.includes(placeOf(host)) && isWelcome(host, item)));
  if (replicas(from) - replicas(to) > 1) {
    const gain = gainBy(replicas, replicas(to) + 1, from, to, others);
    return gain > 0 ? 1 + gain : 0;
  }
  return hasReservations(item)
    ? gainBy((host) => reservedShare(host), reservedShare(to, item), from, to, others)
    : gainBy(({ tasks }) => tasks, to.tasks + 1, from, to, others);
}

const isWelcome = (host: Candidate, item: Item): boolean =>
  !host.slots.has(item.slot) &&
  !host.quarantine.has(item.service) &&
  host.diskPressure === 0 &&
  host.memoryMille < FULL_MILLE &&
  firstRefusal(host, item) === null;

/** Positive if the preferences of the service favour the new host, negative if they favour the present one. */
function comparePlaces(hosts: readonly Candidate[], item: Item, from: Candidate, to: Candidate): number {
  for (let depth = 1; depth <= item.spreadOver.length; depth++) {
    const factors = spreadFactors(hosts, [from, to], {
      ...item,
      spreadOver: item.spreadOver.slice(0, depth),
    });
    const lead = (factors.get(to) ?? 1) - (factors.get(from) ?? 1);
    if (lead !== 0) return lead;
  }
  return 0;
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
  const loads = others().map(loadOf);
  const mean = loads.reduce((sum, load) => sum + load, 0) / loads.length;
  return low < mean && mean < high ? 1 - low / high : 0;
}
