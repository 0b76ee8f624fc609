/** Recognizes the stacks of drills, and describes their results. */

import type { DrillMetrics } from '../contract/clones.ts';
import { durationText } from '../text/duration-text.ts';

export const DRILL_TIMEOUT_MS = 300_000;

/** The stacks of drills have such names, and no clone of a user may have one. */
export const isDrillStack = (name: string | null): boolean => /^drill-[0-9a-f]{8}$/.test(name ?? '');

export const describeDrill = ({ recoveredMs, dataAgeMs, checks }: DrillMetrics): string =>
  `recovered in ${durationText(recoveredMs)}, data ${durationText(dataAgeMs)} old${checks === 0 ? ', not checked' : ''}`;
