import type { ContainerCounters } from '../../drivers/engine/counters.ts';
import { FIGURE_INDEXES, type UsageFigures } from './point.ts';

const AT_START = { cpuMs: 0, receivedBytes: 0, sentBytes: 0 };

/** The figures of a container between two readings. `tookMs` is by the monotonic clock, and `nowMs` is Unix time. */
export function containerFigures(
  before: ContainerCounters | undefined,
  now: ContainerCounters | undefined,
  tookMs: number,
  nowMs: number,
): UsageFigures {
  if (!now) return FIGURE_INDEXES.map(() => null);
  const ageMs = nowMs - now.startedMs;
  const isNew = ageMs >= 0 && ageMs <= tookMs;
  const base = before?.startedMs === now.startedMs ? before : isNew ? AT_START : undefined;
  const rate = (key: keyof typeof AT_START) => perSecond(base?.[key], now[key], tookMs);
  return [rate('cpuMs'), now.memoryBytes, rate('receivedBytes'), rate('sentBytes')];
}

/** Null if a reading is missing, or if the counter has fallen: it was reset at an unknown time. */
export function perSecond(before: number | null | undefined, now: number | null, ms: number): number | null {
  return before === undefined || before === null || now === null || now < before
    ? null
    : ((now - before) * 1_000) / ms;
}

/** A sum that lacks a part would be too low, so it is null. */
export const sumOrNull = (parts: (number | null)[]): number | null =>
  parts.length === 0 || parts.includes(null) ? null : parts.reduce<number>((sum, part) => sum + part!, 0);
