/** Keeps a new service that crashes again and again from prolonging the wait of its first deploy. */
import type { Wanted } from '../contract/results.ts';
import type { Standing } from './standing.ts';

/** As many as make a crash loop. */
const MAX_RESTARTS = 5;

const isCreated = (wanted: readonly Wanted[], { id }: Standing): boolean =>
  wanted.some(({ result }) => result.id === id && result.result === 'created');

/** True if the time does not count towards the timeout. Each restart begins another watch, so only the first one is free. */
export function isFreeWatch(wanted: readonly Wanted[], standing: Standing): boolean {
  if (!isCreated(wanted, standing)) return standing.isWatched;
  // Its tasks have outlasted their watch, and will either crash again or soon count as recovered.
  if (standing.hasFault) return true;
  return standing.isWatched && !standing.arrived.some(({ restarts }) => restarts);
}

/** True if the only service that has changed is in a crash loop. Beside others it may crash only until its database is ready. */
export function crashesAlone(wanted: readonly Wanted[], standings: readonly Standing[]): boolean {
  const changed = wanted.filter(({ result }) => result.result !== 'unchanged');
  const [late, ...others] = standings.filter(({ isDone }) => !isDone);
  if (changed.length > 1 || !late || others.length > 0 || !isCreated(wanted, late)) return false;
  return late.troubled.some(({ state, restarts = 0 }) => state === 'failed' && restarts >= MAX_RESTARTS);
}
