/** Random choices that faults share. Times are whole milliseconds, so that a recording holds them exactly. */
import { type Random, randomFraction } from '../../protocol/base/random.ts';
import type { Millis } from '../../protocol/base/time.ts';

export const chance = (random: Random, share: number): boolean => randomFraction(random) < share;

/** A random time. Short ones are likelier. */
export const wait = (random: Random, leastMs: Millis, mostMs: Millis): Millis =>
  Math.round(leastMs + randomFraction(random) ** 3 * (mostMs - leastMs));
