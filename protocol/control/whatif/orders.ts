/**
 * Lists other orders in which tasks may take the free capacity. The verdicts on several hosts come one after the other, and a busy host
 * may bid late.
 */

import { taskRequest } from '../../auction/candidates/candidates.ts';
import { hasReservations } from '../../auction/placement/score.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { VacantSlot } from './place.ts';

/** For up to this many hosts, one order is tried in which that host's tasks come first. */
const MAX_FIRSTS = 4;
/** With more vacancies than this, only one other order is tried, since each takes as long as the usual one. */
const MAX_VACANCIES = 200;

/** Returns no order unless tasks compete for reservations or host ports. */
export function otherPlacementOrders(
  { table }: State,
  hosts: readonly HostId[],
  vacancies: readonly VacantSlot[],
): VacantSlot[][] {
  const items = new Map(vacancies.map((one) => [one, taskRequest(one.service, one.view.slot)]));
  if ([...items.values()].filter((item) => hasReservations(item) || item.ports.length > 0).length < 2)
    return [];
  const by = (rank: (vacancy: VacantSlot) => number): VacantSlot[] =>
    vacancies.toSorted((a, b) => rank(a) - rank(b));
  // Small tasks that come first leave gaps that are too small for the large ones.
  const smallFirst = by((one) => items.get(one)!.memoryBytes + items.get(one)!.nanoCpus);
  if (hosts.length < 2 || vacancies.length > MAX_VACANCIES) return [smallFirst];
  const ranOn = (host: HostId, { view }: VacantSlot): boolean =>
    entriesOf(table, 'claim', view.slot).some(({ row }) => row.origin === host);
  const firsts = hosts.slice(0, MAX_FIRSTS).map((host) => by((one) => (ranOn(host, one) ? 0 : 1)));
  return [...firsts, smallFirst, vacancies.toReversed()];
}
