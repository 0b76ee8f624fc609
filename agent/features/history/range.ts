/** Chooses the ring and the steps that answer a question about the past. All hosts are asked for the same steps. */
import { RINGS } from './layout.ts';
import { TICK_MS } from './point.ts';

/** The steps `firstStep` to `lastStep` of a ring, joined into `points` points of `stride` steps each. */
export interface Range {
  /** index into `RINGS` */
  ring: number;
  firstStep: number;
  lastStep: number;
  stride: number;
  points: number;
}

export const MAX_POINTS = 1_000;
/** All hosts have written a tick this long after its end. Otherwise the last sum would lack some hosts. */
const WRITTEN_MS = 4_000;
/** "An hour ago" by a client's clock is a little more than an hour here, and must still get the finest ring. */
const SLACK = 1.05;

export function rangeOf(sinceMs: number, nowMs: number, mostPoints: number): Range {
  const lastTick = Math.max(0, Math.floor((nowMs - WRITTEN_MS) / TICK_MS) - 1);
  const fitting = RINGS.findIndex(({ ticks, steps }) => nowMs - sinceMs <= ticks * steps * TICK_MS * SLACK);
  const ring = fitting < 0 ? RINGS.length - 1 : fitting;
  const { ticks, steps } = RINGS[ring]!;
  const lastStep = Math.floor(lastTick / ticks);
  const since = Math.min(lastStep, Math.max(lastStep - steps, Math.floor(sinceMs / TICK_MS / ticks)));
  const stride = Math.max(1, Math.ceil((lastStep - since) / mostPoints));
  // Points begin at multiples of their length, so that they stay the same from one request to the next.
  const last = Math.floor(lastStep / stride);
  const first = Math.max(Math.floor(since / stride), last - mostPoints + 1);
  return { ring, firstStep: first * stride, lastStep, stride, points: last - first + 1 };
}

export function timesOf({ ring, firstStep, stride }: Range): { fromMs: number; stepMs: number } {
  const ms = RINGS[ring]!.ticks * TICK_MS;
  return { fromMs: firstStep * ms, stepMs: stride * ms };
}
