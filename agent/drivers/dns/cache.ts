/** Caches the upstreams' answers for their TTL, and a little longer in case no upstream answers. */
import type { UpstreamAnswer } from '../../../protocol/network/dns/upstream-answer.ts';

/** An old answer is better than none, but only for a short time (RFC 8767). */
const MAX_STALE_SECONDS = 30;
const MAX_BYTES = 8 * 1024 * 1024;
/** estimated memory of a cache entry, without its records */
const OVERHEAD_BYTES = 300;

export interface CachedDnsAnswer {
  finding: UpstreamAnswer;
  ageSeconds: number;
  isFresh: boolean;
}

export interface DnsCache {
  find(key: string): CachedDnsAnswer | undefined;
  keep(key: string, finding: UpstreamAnswer): void;
}

interface Entry {
  finding: UpstreamAnswer;
  sinceMs: number;
}

const bytesOf = (key: string, { finding }: Entry): number =>
  key.length + finding.records.length + OVERHEAD_BYTES;

/** Makes a cache. When it is full, the entry that was unused for the longest time goes first. */
export function createDnsCache(nowMs: () => number): DnsCache {
  const entries = new Map<string, Entry>();
  let bytes = 0;
  const remove = (key: string, entry: Entry | undefined) => {
    if (entry !== undefined && entries.delete(key)) bytes -= bytesOf(key, entry);
  };
  const add = (key: string, entry: Entry) => {
    entries.set(key, entry);
    bytes += bytesOf(key, entry);
  };
  return {
    find(key) {
      const entry = entries.get(key);
      if (entry === undefined) return undefined;
      remove(key, entry);
      const { finding } = entry;
      const ageSeconds = Math.floor((nowMs() - entry.sinceMs) / 1_000);
      if (ageSeconds >= finding.keepSeconds + MAX_STALE_SECONDS) return undefined;
      // Move the entry to the end, as the most recently used.
      add(key, entry);
      return { finding, ageSeconds, isFresh: ageSeconds < finding.keepSeconds };
    },
    keep(key, finding) {
      remove(key, entries.get(key));
      if (finding.keepSeconds === 0) return;
      add(key, { finding, sinceMs: nowMs() });
      for (const [oldest, entry] of entries) {
        if (bytes <= MAX_BYTES) break;
        remove(oldest, entry);
      }
    },
  };
}
