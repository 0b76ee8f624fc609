/**
 * Tracks since when this host has seen each problem. A host that takes over the duty starts from zero, which
 * only delays its messages.
 */
import type { Problem } from '../../../base/contract/problems.ts';
import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import { membershipView } from '../../../membership/verdict/view.ts';
import { listProblems } from '../../../views/problems/index.ts';
import { ALERT_GROUPING_MS, alertDelayMs } from './delays.ts';

/** A problem that returns within this time counts as having lasted. */
const GAP_MS = 10_000;
/**
 * Without new rows or verdicts the problems are listed this often, since the list costs time in a large mesh.
 */
const LIST_EVERY_MS = 3_000;

interface Sighting {
  since: Millis;
  lastAt: Millis;
  /** since when it has had its present kind without a gap */
  steadySince: Millis;
}

export interface ProblemSightings {
  /** the present problems, by key */
  troubles: Map<string, Problem>;
  seen: Map<string, Sighting>;
  /** since when each reported problem has been gone, by incident and key */
  calmSince: Map<string, Millis>;
  /** reported problems that have been gone since their last message, by incident and key */
  wasGone: Set<string>;
  listed: { at: Millis; changes: number; view: number } | null;
}

export const createProblemSightings = (): ProblemSightings => ({
  troubles: new Map(),
  seen: new Map(),
  calmSince: new Map(),
  wasGone: new Set(),
  listed: null,
});

export function observeProblems(state: State, sightings: ProblemSightings): void {
  const { now } = state;
  const { listed, seen, troubles: before } = sightings;
  const [changes, view] = [state.table.changes, membershipView(state).serial];
  if (listed?.changes !== changes || listed.view !== view || now - listed.at >= LIST_EVERY_MS) {
    // A crash loop is critical only between two starts, so a problem keeps its worst severity.
    const worst = (problem: Problem): Problem => {
      const last = before.get(problem.key);
      return last?.kind === problem.kind && last.severity === 'critical'
        ? { ...problem, severity: 'critical' }
        : problem;
    };
    sightings.troubles = new Map(listProblems(state).map((problem) => [problem.key, worst(problem)]));
    sightings.listed = { at: now, changes, view };
  }
  for (const [key, { lastAt }] of seen) if (now - lastAt > GAP_MS) seen.delete(key);
  for (const { key, kind } of sightings.troubles.values()) {
    const last = seen.get(key);
    const steadySince = last && before.get(key)?.kind === kind ? last.steadySince : now;
    seen.set(key, { since: last?.since ?? now, lastAt: now, steadySince });
  }
}

/** Returns for how long a present problem has had its kind. */
export const problemSteadyMs = ({ now }: State, { seen }: ProblemSightings, key: string): Millis =>
  now - (seen.get(key)?.steadySince ?? now);

/**
 * True if a present problem has lasted long enough to be reported, or will have after `aheadMs`. Never true
 * for a muted problem (rule U9).
 */
export const isDueForAlert = (
  state: State,
  sightings: ProblemSightings,
  problem: Problem,
  aheadMs = 0,
): boolean =>
  problem.mutedUntil === undefined &&
  problemSteadyMs(state, sightings, problem.key) >= ALERT_GROUPING_MS &&
  state.now + aheadMs - (sightings.seen.get(problem.key)?.since ?? state.now) >= alertDelayMs(state, problem);
