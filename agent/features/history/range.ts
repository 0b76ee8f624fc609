/**
 * Chooses the ring and the steps that answer a question about the past. All hosts are asked for the same
 * steps.
 */
import { USAGE_RINGS } from './layout.ts';
import { USAGE_TICK_MS } from './point.ts';

/** The steps `firstStep` to `lastStep` of a ring, joined into `points` points of `stride` steps each. */
export interface UsageRange {
  /** index into `USAGE_RINGS` */
  ring: number;
  firstStep: number;
  lastStep: number;
  stride: number;
  points: number;
}

export const MAX_USAGE_POINTS = 1_000;
/** All hosts have written a tick this long after its end. Otherwise the last sum would lack some hosts. */
const WRITTEN_MS = 4_000;
/**
 * "An hour ago" by a client's clock is a little more than an hour here, and must still get the finest ring.
 */
const SLACK = 1.05;

export function chooseUsageRange(sinceMs: number, nowMs: number, mostPoints: number): UsageRange {
  const lastTick = Math.max(0, Math.floor((nowMs - WRITTEN_MS) / USAGE_TICK_MS) - 1);
  const fitting = USAGE_RINGS.findIndex(
    ({ ticks, steps }) => nowMs - sinceMs <= ticks * steps * USAGE_TICK_MS * SLACK,
  );
  const ring = fitting < 0 ? USAGE_RINGS.length - 1 : fitting;
  const { ticks, steps } = USAGE_RINGS[ring]!;
  const lastStep = Math.floor(lastTick / ticks);
  const since = Math.min(lastStep, Math.max(lastStep - steps, Math.floor(sinceMs / USAGE_TICK_MS / ticks)));
  const stride = Math.max(1, Math.ceil((lastStep - since) / mostPoints));
  // Points begin at multiples of their length, so that they stay the same from one request to the next.
  const last = Math.floor(lastStep / stride);
  const first = Math.max(Math.floor(since / stride), last - mostPoints + 1);
  return { ring, firstStep: first * stride, lastStep, stride, points: last - first + 1 };
}

export function usageRangeTimes({ ring, firstStep, stride }: UsageRange): { fromMs: number; stepMs: number } {
  const ms = USAGE_RINGS[ring]!.ticks * USAGE_TICK_MS;
  return { fromMs: firstStep * ms, stepMs: stride * ms };
}
