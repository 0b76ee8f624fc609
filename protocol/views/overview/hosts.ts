/**
 * Decides when a host counts as changed. Its measured values differ each time, and would flood the stream.
 */
import type { HostInfo } from '../../base/contract/hosts.ts';
import { sameValue } from '../../base/wire/same.ts';

/** The smallest change of CPU or memory use that is sent in the stream. */
const LOAD_STEP_MILLE = 20;

const MEASURED = { heardMsAgo: null, load: null, clockOffsetMs: null, rttMs: null };

export const isSameExceptMetrics = (a: HostInfo, b: HostInfo): boolean =>
  sameValue({ ...a, ...MEASURED }, { ...b, ...MEASURED });

export function hasSimilarLoad({ load: a }: HostInfo, { load: b }: HostInfo): boolean {
  if (!a || !b) return a === b;
  return (
    Math.abs(a.cpuMille - b.cpuMille) < LOAD_STEP_MILLE &&
    Math.abs(a.memoryMille - b.memoryMille) < LOAD_STEP_MILLE &&
    a.containers === b.containers &&
    sameValue(a.disk, b.disk)
  );
}
