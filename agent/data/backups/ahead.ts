/**
 * Finds the backups that were made by a clock that was ahead. They seem newer than those made since
 * (rule R19).
 */
import type { ResticSnapshot } from './layout.ts';

const CLOCK_SKEW_MS = 60_000;

export const isFutureDated = ({ at }: Pick<ResticSnapshot, 'at'>, now: number): boolean =>
  at > now + CLOCK_SKEW_MS;

/**
 * Returns the most future-dated backups that one stack or volume has. Each takes up a place in a `keep` rule.
 */
export function maxFutureDatedBackups(
  all: readonly Pick<ResticSnapshot, 'at' | 'name' | 'isManifest'>[],
  now: number,
): number {
  const ahead = all.filter((one) => one.isManifest && isFutureDated(one, now));
  const byName = Map.groupBy(ahead, ({ name }) => name);
  return Math.max(0, ...[...byName.values()].map(({ length }) => length));
}
