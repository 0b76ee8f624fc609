import type { Candidate, TaskRequest } from '../filters/filter.ts';
import { filterRefusal } from '../filters/index.ts';
import { fitsOnlyAfterStop } from '../filters/room.ts';
import { byRank, byRankThenScore, byRankThenTasks, measureContenders, type RankMeasure, scoreContenders } from './rank.ts';

/** Finds the winner of a slot without filtering and sorting all hosts. Returns it with the emptiest host of its rank, on which the scores depend. Null: the caller must check all hosts, since none passes every check, or the task prefers certain ones. */
export function shortlist(hosts: Candidate[], item: TaskRequest, measures: readonly RankMeasure[]): Candidate[] | null {
  if (item.site || item.keptOn) return null;
  const contenders = measureContenders(hosts, measures);
  const emptiest = firstFit(contenders, item, byRankThenTasks);
  if (!emptiest) return null;
  const equals = contenders.filter((one) => byRank(one, emptiest) === 0);
  scoreContenders(equals, item, emptiest);
  const best = firstFit(equals, item, byRankThenScore) ?? emptiest;
  return [...new Set([best.candidate, emptiest.candidate])];
}

/** Returns the best suitable contender. Runs the filters only on hosts that would take the lead. */
function firstFit<T extends { candidate: Candidate }>(
  contenders: readonly T[],
  item: TaskRequest,
  compare: (a: T, b: T) => number,
): T | undefined {
  let first: T | undefined;
  for (const one of contenders)
    if ((!first || compare(one, first) < 0) && isFit(one.candidate, item)) first = one;
  return first;
}

const isFit = (host: Candidate, item: TaskRequest): boolean =>
  !host.quarantine.has(item.service) && filterRefusal(host, item) === null && !fitsOnlyAfterStop(host, item);
