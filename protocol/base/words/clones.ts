/** Recognizes the stacks of drills, and describes their results. */
import type { DrillMetrics } from '../contract/clones.ts';

export const DRILL_TIMEOUT_MS = 300_000;

/** The stacks of drills have such names, and no clone of a user may have one. */
export const isDrillStack = (name: string | null): boolean => /^drill-[0-9a-f]{8}$/.test(name ?? '');

function roughly(ms: number): string {
  const seconds = Math.ceil(ms / 1_000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7_200) return `${Math.round(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.round(seconds / 3_600)} h` : `${Math.round(seconds / 86_400)} d`;
}

export const describeDrill = ({ recoveredMs, dataAgeMs, checks }: DrillMetrics): string =>
  `recovered in ${roughly(recoveredMs)}, data ${roughly(dataAgeMs)} old${checks === 0 ? ', not checked' : ''}`;
