/**
 * Counts the DNS thread's queries by outcome, in memory shared with the main thread. The counters outlive the
 * thread.
 */

const OUTCOMES = ['reply', 'forward', 'drop'] as const;
export type DnsMetricOutcome = (typeof OUTCOMES)[number];

/** The shared counters, one for each outcome. */
export type DnsCounters = Float64Array<SharedArrayBuffer>;

export const createDnsCounters = (): DnsCounters =>
  new Float64Array(new SharedArrayBuffer(OUTCOMES.length * Float64Array.BYTES_PER_ELEMENT));

export const countDnsQuery = (words: DnsCounters, outcome: DnsMetricOutcome): void => {
  words[OUTCOMES.indexOf(outcome)]! += 1;
};

export interface DnsMetrics {
  /**
   * greatest age of the zone since the last call: the DNS thread goes on answering while the main thread
   * stalls
   */
  staleSeconds: number;
  questions: Record<DnsMetricOutcome, number>;
}

export function readQueryCounts(words: DnsCounters): DnsMetrics['questions'] {
  const [reply = 0, forward = 0, drop = 0] = words;
  return { reply, forward, drop };
}

/**
 * Measures the longest time between two calls of `note` by the main thread. `take` returns that time in
 * seconds and resets it.
 */
export function createStallMeter(): { note(): void; take(): number } {
  let notedAt = performance.now();
  let longestMs = 0;
  const note = (): void => {
    const now = performance.now();
    longestMs = Math.max(longestMs, now - notedAt);
    notedAt = now;
  };
  return {
    note,
    take() {
      note();
      const seconds = longestMs / 1_000;
      longestMs = 0;
      return seconds;
    },
  };
}
