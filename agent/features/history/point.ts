/** A point: the usage of one series during one step, and how points add up over time and over hosts. */

/** Usage is measured once in each tick. Ticks are numbered from 1970, so that all hosts agree on them. */
export const USAGE_TICK_MS = 15_000;

/** CPU in thousandths, memory in bytes, and received and sent bytes per second. Null: not measured. */
export type UsageFigures = (number | null)[];
export const FIGURE_INDEXES = [0, 1, 2, 3] as const;

export interface UsageSample {
  figures: UsageFigures;
  restarts: number;
}

export interface UsagePoint {
  /** the mean of each figure; 0 if its count is 0 */
  means: number[];
  /** the number of ticks in which each figure was measured */
  counts: number[];
  restarts: number;
  firstTick: number;
  lastTick: number;
}

export const sampleToPoint = (tick: number, { figures, restarts }: UsageSample): UsagePoint => ({
  means: figures.map((figure) => figure ?? 0),
  counts: figures.map((figure) => Number(figure !== null)),
  restarts,
  firstTick: tick,
  lastTick: tick,
});

/** Joins two points of one series on one host. */
export function joinUsagePoints(earlier: UsagePoint | null | undefined, later: UsagePoint): UsagePoint {
  // A point that begins after the new one was written while the clock was ahead.
  if (!earlier || earlier.firstTick >= later.firstTick) return later;
  const counts = FIGURE_INDEXES.map((at) => earlier.counts[at]! + later.counts[at]!);
  const total = (point: UsagePoint, at: number): number => point.means[at]! * point.counts[at]!;
  return {
    means: counts.map((count, at) => (count === 0 ? 0 : (total(earlier, at) + total(later, at)) / count)),
    // A clock that is set back repeats ticks.
    counts: counts.map((count) => Math.min(count, later.lastTick - earlier.firstTick + 1)),
    restarts: earlier.restarts + later.restarts,
    firstTick: earlier.firstTick,
    lastTick: later.lastTick,
  };
}

const ticksOf = ({ counts }: UsagePoint): number => Math.max(...counts);

/**
 * Adds up the points that several hosts have of one step. Each host counts for the part of the step in which
 * it ran the service. Otherwise a task that moved would count twice.
 */
export function sumPointsOfHosts(points: UsagePoint[]): UsageSample {
  const measured = points.filter((point) => ticksOf(point) > 0).sort((a, b) => a.firstTick - b.firstTick);
  let [covered, end] = [0, -1];
  for (const { firstTick, lastTick } of measured) {
    covered += Math.max(0, lastTick - Math.max(end, firstTick - 1));
    end = Math.max(end, lastTick);
  }
  const ticks = Math.min(
    covered,
    measured.reduce((sum, point) => sum + ticksOf(point), 0),
  );
  const sumOf = (at: number): number | null =>
    ticks === 0 || measured.some(({ counts }) => counts[at] === 0)
      ? null
      : measured.reduce((sum, point) => sum + point.means[at]! * ticksOf(point), 0) / ticks;
  return {
    figures: FIGURE_INDEXES.map(sumOf),
    restarts: points.reduce((sum, point) => sum + point.restarts, 0),
  };
}
