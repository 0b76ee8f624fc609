/** Notes since when this host has seen each trouble. The host that takes over begins anew, which only delays its messages. */
import type { Trouble } from '../../../base/contract/troubles.ts';
import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import { viewOf } from '../../../membership/verdict/view.ts';
import { listTroubles } from '../../../views/troubles/index.ts';
import { GATHER_MS, waitOf } from './patience.ts';

/** A trouble that returns within this time counts as having lasted. */
const GAP_MS = 10_000;
/** Without new rows or verdicts the troubles are listed this often, since the list costs time in a large mesh. */
const LIST_EVERY_MS = 3_000;

interface Sighting {
  since: Millis;
  lastAt: Millis;
  /** since when it has had its present kind without a gap */
  steadySince: Millis;
}

export interface Sightings {
  /** the present troubles, by key */
  troubles: Map<string, Trouble>;
  seen: Map<string, Sighting>;
  /** since when each told trouble has been gone, by incident and key */
  calmSince: Map<string, Millis>;
  /** told troubles that have been gone since their last message, by the same keys */
  wasGone: Set<string>;
  listed: { at: Millis; changes: number; view: number } | null;
}

export const createSightings = (): Sightings => ({
  troubles: new Map(),
  seen: new Map(),
  calmSince: new Map(),
  wasGone: new Set(),
  listed: null,
});

export function observe(state: State, sightings: Sightings): void {
  const { now } = state;
  const { listed, seen, troubles: before } = sightings;
  const [changes, view] = [state.table.changes, viewOf(state).serial];
  if (listed?.changes !== changes || listed.view !== view || now - listed.at >= LIST_EVERY_MS) {
    // A crash loop is critical only between two starts, so a trouble keeps its worst severity.
    const worst = (trouble: Trouble): Trouble => {
      const last = before.get(trouble.key);
      return last?.kind === trouble.kind && last.severity === 'critical'
        ? { ...trouble, severity: 'critical' }
        : trouble;
    };
    sightings.troubles = new Map(listTroubles(state).map((trouble) => [trouble.key, worst(trouble)]));
    sightings.listed = { at: now, changes, view };
  }
  for (const [key, { lastAt }] of seen) if (now - lastAt > GAP_MS) seen.delete(key);
  for (const { key, kind } of sightings.troubles.values()) {
    const last = seen.get(key);
    const steadySince = last && before.get(key)?.kind === kind ? last.steadySince : now;
    seen.set(key, { since: last?.since ?? now, lastAt: now, steadySince });
  }
}

/** Returns for how long a present trouble has had its kind. */
export const steadyMs = ({ now }: State, { seen }: Sightings, key: string): Millis =>
  now - (seen.get(key)?.steadySince ?? now);

/** True if a present trouble has lasted long enough to be told, or will have after `aheadMs`. A muted one never has (rule U9). */
export const isRipe = (state: State, sightings: Sightings, trouble: Trouble, aheadMs = 0): boolean =>
  trouble.mutedUntil === undefined &&
  steadyMs(state, sightings, trouble.key) >= GATHER_MS &&
  state.now + aheadMs - (sightings.seen.get(trouble.key)?.since ?? state.now) >= waitOf(state, trouble);
