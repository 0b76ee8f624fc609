/**
 * Limits UDP answers to addresses outside the mesh, which may be forged (response rate limiting, BCP 140).
 * Over the limit, every second answer is empty and asks for TCP, which cannot be forged; the others are
 * dropped.
 */

/** Answers per second to one /24 or IPv6 address, and the burst size. */
const PER_SECOND = 100;
const AT_ONCE = 200;
/** Most networks that are tracked. A new network replaces the oldest. */
const MAX_NETWORKS = 10_000;

export type RateLimitAction = 'answer' | 'truncate' | 'drop';

interface Bucket {
  tokens: number;
  sinceMs: number;
  refused: number;
}

export function createDnsRateLimiter(nowMs: () => number): (address: string) => RateLimitAction {
  const buckets = new Map<string, Bucket>();
  return (address) => {
    const network = address.replace(/\.\d+$/, '');
    const now = nowMs();
    const bucket = buckets.get(network) ?? { tokens: AT_ONCE, sinceMs: now, refused: 0 };
    buckets.set(network, bucket);
    if (buckets.size > MAX_NETWORKS) buckets.delete(buckets.keys().next().value!);
    bucket.tokens = Math.min(AT_ONCE, bucket.tokens + ((now - bucket.sinceMs) / 1_000) * PER_SECOND);
    bucket.sinceMs = now;
    if (bucket.tokens >= 1) {
      bucket.tokens -= 1;
      return 'answer';
    }
    bucket.refused += 1;
    return bucket.refused % 2 === 0 ? 'truncate' : 'drop';
  };
}
