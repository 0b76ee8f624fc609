/** Chooses the host that is responsible for a key by rendezvous hashing, without any message (rule K5). */

import type { HostId } from '../../base/identity.ts';
import { hash32 } from '../../base/random.ts';

const ABOVE_HASHES = 2 ** 32;

interface Choice {
  /** hosts that come before all others */
  isPreferred?: (host: HostId) => boolean;
  /** 0: the first host in the order; 1: the second. After the last host the order begins again. */
  turn?: number;
}

/**
 * Returns the host of `able` with the highest rendezvous hash for `key` (Thaler, Ravishankar 1998), or
 * undefined if no host is able. Without a key, and between equal hashes, the order of `able` decides.
 *
 * Hosts of other versions compute the same, so neither this formula nor the key of a duty may ever change.
 */
export function rendezvousHostFor(
  key: string | null,
  able: readonly HostId[],
  { isPreferred, turn = 0 }: Choice = {},
): HostId | undefined {
  if (able.length === 0) return undefined;
  const weigh = (host: HostId): number =>
    (key === null ? 0 : hash32(`${key}^${host}`)) + (isPreferred?.(host) ? ABOVE_HASHES : 0);
  const place = turn % able.length;
  // The first place is asked for most often, and needs no sorting.
  if (place === 0) return able.reduce((best, host) => (weigh(host) > weigh(best) ? host : best));
  return able.toSorted((a, b) => weigh(b) - weigh(a))[place];
}
