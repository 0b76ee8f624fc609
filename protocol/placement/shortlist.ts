/** Finds the few hosts of a large mesh that may bid for a slot (rule C7), without filtering and sorting all others. */
import { hashAfter } from '../random.ts';
import type { Candidate, Item } from './constraints/filter.ts';
import { firstRefusal } from './constraints/index.ts';
import { scoreOf } from './score.ts';

interface Ranked {
  candidate: Candidate;
  score: number;
  /** decides between equal scores, and chooses some bidders whatever their score */
  hash: number;
}

export const hashOfSlot = ({ slot }: Item): ((host: string) => number) => hashAfter(`${slot}@`);

export const byRank = (a: Ranked, b: Ranked): number => b.score - a.score || byHash(a, b);

const byHash = (a: Ranked, b: Ranked): number =>
  b.hash - a.hash || (a.candidate.host > b.candidate.host ? -1 : 1);

/**
 * Returns the first `count` hosts by rank and by hash of those that can take the task. Null: all hosts must be looked at, since
 * there are few, none of them is fit, or their scores depend on each other.
 */
export function shortlist(candidates: readonly Candidate[], item: Item, count: number): Candidate[] | null {
  if (candidates.length <= 2 * count || item.spreadOver.length > 0) return null;
  const hashOf = hashOfSlot(item);
  const best: Ranked[] = [];
  const drawn: Ranked[] = [];
  for (const candidate of candidates) {
    const ranked = { candidate, score: scoreOf(candidate, item), hash: hashOf(candidate.host) };
    const isBest = best.length < count || byRank(ranked, best[count - 1]!) < 0;
    const isDrawn = drawn.length < count || ranked.hash >= drawn[count - 1]!.hash;
    if (!isBest && !isDrawn) continue;
    if (candidate.quarantine.has(item.service) || firstRefusal(candidate, item)) continue;
    if (isBest) insert(best, ranked, byRank, count);
    if (isDrawn) insert(drawn, ranked, byHash, count);
  }
  return best.length === 0 ? null : [...new Set([...best, ...drawn].map(({ candidate }) => candidate))];
}

function insert(sorted: Ranked[], ranked: Ranked, compare: typeof byRank, count: number): void {
  let at = sorted.length;
  while (at > 0 && compare(ranked, sorted[at - 1]!) < 0) at -= 1;
  sorted.splice(at, 0, ranked);
  if (sorted.length > count) sorted.pop();
}
