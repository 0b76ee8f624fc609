import type { Candidate, Item } from '../filters/filter.ts';
import { firstRefusal } from '../filters/index.ts';
import { mustMakeRoom } from '../filters/room.ts';
import { byCounts, byScore, byTasks, contendersOf, type Measure, scoreAmong } from './rank.ts';

/** Finds the winner of a slot without filtering and sorting all hosts. Returns it with the emptiest host of its rank, on which the scores depend. Null: the caller must check all hosts, since none passes every check, or the task prefers certain ones. */
export function shortlist(hosts: Candidate[], item: Item, measures: readonly Measure[]): Candidate[] | null {
  if (item.site || item.keptOn) return null;
  const contenders = contendersOf(hosts, measures);
  const emptiest = firstFit(contenders, item, byTasks);
  if (!emptiest) return null;
  const equals = contenders.filter((one) => byCounts(one, emptiest) === 0);
  scoreAmong(equals, item, emptiest);
  const best = firstFit(equals, item, byScore) ?? emptiest;
  return [...new Set([best.candidate, emptiest.candidate])];
}

/** Returns the best suitable contender. Runs the filters only on hosts that would take the lead. */
function firstFit<T extends { candidate: Candidate }>(
  contenders: readonly T[],
  item: Item,
  compare: (a: T, b: T) => number,
): T | undefined {
  let first: T | undefined;
  for (const one of contenders)
    if ((!first || compare(one, first) < 0) && isFit(one.candidate, item)) first = one;
  return first;
}

const isFit = (host: Candidate, item: Item): boolean =>
  !host.quarantine.has(item.service) && firstRefusal(host, item) === null && !mustMakeRoom(host, item);
