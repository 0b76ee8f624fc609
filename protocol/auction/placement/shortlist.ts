/**
 * Finds the few hosts of a large mesh that may bid for a slot (rule C7), without filtering and sorting all
 * hosts.
 */
import { hashAfter } from '../../base/random.ts';
import type { Slot } from '../../base/slot.ts';
import type { Candidate, Item } from './constraints/filter.ts';
import { firstRefusal } from './constraints/index.ts';
import { mustMakeRoom } from './constraints/room.ts';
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

/** Hosts among which slots of one service are placed, with the scores that these slots have in common. */
interface Field {
  readonly candidates: readonly Candidate[];
  readonly hosts: readonly string[];
  /** slots that already have a task on some host: their scores differ from the scores of other slots */
  readonly held: ReadonlySet<Slot>;
  readonly scores: number[];
  /** the number of each host's tasks when its score was computed */
  readonly scoredAt: number[];
}

export const createField = (
  candidates: readonly Candidate[],
  held = new Set(candidates.flatMap(({ slots }) => [...slots])),
): Field => ({
  candidates,
  hosts: candidates.map(({ host }) => host),
  held,
  scores: candidates.map(() => 0),
  scoredAt: candidates.map(() => -1),
});

/**
 * Among the hosts that can take the task, returns the first `count` by rank and by hash. Null: the caller
 * must check all hosts, since there are few, none is fit, or their scores depend on each other.
 */
export function shortlist(field: Field, item: Item, count: number): Candidate[] | null {
  const { candidates, hosts } = field;
  if (candidates.length <= 2 * count || item.spreadOver.length > 0 || item.site) return null;
  const scores = scoresOf(field, item);
  const hashOf = hashOfSlot(item);
  const best: Ranked[] = [];
  const drawn: Ranked[] = [];
  for (let at = 0; at < hosts.length; at++) {
    const score = scores[at]!;
    const hash = hashOf(hosts[at]!);
    const last = best.length < count ? undefined : best[count - 1];
    const isBest = !last || score > last.score || (score === last.score && hash >= last.hash);
    const isDrawn = drawn.length < count || hash >= drawn[count - 1]!.hash;
    if (!isBest && !isDrawn) continue;
    const candidate = candidates[at]!;
    if (candidate.quarantine.has(item.service) || firstRefusal(candidate, item)) continue;
    if (mustMakeRoom(candidate, item)) continue;
    if (isBest) insert(best, { candidate, score, hash }, byRank, count);
    if (isDrawn) insert(drawn, { candidate, score, hash }, byHash, count);
  }
  return best.length === 0 ? null : [...new Set([...best, ...drawn].map(({ candidate }) => candidate))];
}

function scoresOf({ candidates, held, scores, scoredAt }: Field, item: Item): readonly number[] {
  // The level rises with each slot that is placed, which changes the scores of all hosts.
  if (held.has(item.slot) || item.followers || item.packing || item.kin)
    return candidates.map((candidate) => scoreOf(candidate, item));
  for (let at = 0; at < candidates.length; at++) {
    const candidate = candidates[at]!;
    if (scoredAt[at] === candidate.tasks) continue;
    scoredAt[at] = candidate.tasks;
    scores[at] = scoreOf(candidate, item);
  }
  return scores;
}

function insert(sorted: Ranked[], ranked: Ranked, compare: typeof byRank, count: number): void {
  let at = sorted.length;
  while (at > 0 && compare(ranked, sorted[at - 1]!) < 0) at -= 1;
  sorted.splice(at, 0, ranked);
  if (sorted.length > count) sorted.pop();
}
