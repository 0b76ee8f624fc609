/**
 * Finds the few hosts of a large mesh that may bid for a slot (rule C7), without filtering and sorting all
 * hosts.
 */
import type { Slot } from '../../base/slot.ts';
import type { Candidate, Item } from './constraints/filter.ts';
import { firstRefusal } from './constraints/index.ts';
import { mustMakeRoom } from './constraints/room.ts';
import { byHash, byRank, type Contender, hashOfSlot, type Merit, measuresOf, meritOf } from './rank.ts';

/** Hosts among which slots of one service are placed, with the scores that these slots have in common. */
interface Field {
  readonly candidates: readonly Candidate[];
  /** slots that already have a task on some host: their scores differ from the scores of other slots */
  readonly held: ReadonlySet<Slot>;
  readonly merits: Merit[];
  /** the number of each host's tasks when its score was computed */
  readonly scoredAt: number[];
}

export const createField = (
  candidates: readonly Candidate[],
  held = new Set(candidates.flatMap(({ slots }) => [...slots])),
): Field => ({
  candidates,
  held,
  merits: [],
  scoredAt: candidates.map(() => -1),
});

/**
 * Among the hosts that can take the task, returns the first `count` by rank and by hash. Null: the caller
 * must check all hosts, since there are few, none is fit, or their scores depend on each other.
 */
export function shortlist(field: Field, item: Item, count: number): Candidate[] | null {
  const { candidates } = field;
  if (candidates.length <= 2 * count || item.spreadOver.length > 0 || item.site) return null;
  const merits = meritsOf(field, item);
  const hashOf = hashOfSlot(item);
  const best: Contender[] = [];
  const drawn: Contender[] = [];
  for (let at = 0; at < candidates.length; at++) {
    const candidate = candidates[at]!;
    const contender = { candidate, merit: merits[at]!, hash: hashOf(candidate.host) };
    const isBest = best.length < count || byRank(contender, best[count - 1]!) < 0;
    const isDrawn = drawn.length < count || byHash(contender, drawn[count - 1]!) < 0;
    if (!isBest && !isDrawn) continue;
    if (candidate.quarantine.has(item.service) || firstRefusal(candidate, item)) continue;
    if (mustMakeRoom(candidate, item)) continue;
    if (isBest) insert(best, contender, byRank, count);
    if (isDrawn) insert(drawn, contender, byHash, count);
  }
  return best.length === 0 ? null : [...new Set([...best, ...drawn].map(({ candidate }) => candidate))];
}

function meritsOf({ candidates, held, merits, scoredAt }: Field, item: Item): readonly Merit[] {
  const measures = measuresOf(item, candidates);
  // The level rises with each slot that is placed, and a held slot may leave its host. Both change other hosts than the winner.
  if (held.has(item.slot) || item.followers || item.packing || item.kin) {
    scoredAt.fill(-1);
    return candidates.map((candidate) => meritOf(candidate, item, measures));
  }
  for (let at = 0; at < candidates.length; at++) {
    const candidate = candidates[at]!;
    if (scoredAt[at] === candidate.tasks) continue;
    scoredAt[at] = candidate.tasks;
    merits[at] = meritOf(candidate, item, measures);
  }
  return merits;
}

function insert(sorted: Contender[], ranked: Contender, compare: typeof byRank, count: number): void {
  let at = sorted.length;
  while (at > 0 && compare(ranked, sorted[at - 1]!) < 0) at -= 1;
  sorted.splice(at, 0, ranked);
  if (sorted.length > count) sorted.pop();
}
