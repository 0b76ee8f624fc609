/** Resolves the names given with `--seed`, and dials the members at their current addresses. */
import { lookup } from 'node:dns/promises';
import type { SocketAddress } from '../../../protocol/base/identity.ts';
import { errorText } from '../../base/system/error-text.ts';
import { withTimeout } from '../../base/waiting.ts';

const LOOKUP_MS = 5_000;

/**
 * Returns the present addresses of the seeds. A name that fails is left out, since `createSeedDialler` logs
 * it.
 */
export async function resolveSeeds(seeds: SocketAddress[]): Promise<SocketAddress[]> {
  const lookups = seeds.map(async ({ address: name, port }) => {
    const found = await withTimeout(lookup(name, { all: true }), LOOKUP_MS).catch(() => []);
    return found.map(({ address }) => ({ address, port }));
  });
  return (await Promise.all(lookups)).flat();
}

export interface SeedDialler {
  /**
   * dials all addresses of all names, except the addresses in `linked`; a name that is still being tried is
   * skipped
   */
  dial(linked: SocketAddress[]): void;
}

export function createSeedDialler(
  seeds: SocketAddress[],
  dial: (at: SocketAddress) => Promise<unknown>,
  log: (line: string) => void,
): SeedDialler {
  const trying = new Set<SocketAddress>();
  const complaints = new Map<SocketAddress, string>();
  const complain = (seed: SocketAddress, why: string): void => {
    if (complaints.get(seed) === why) return;
    complaints.set(seed, why);
    log(`cannot reach the seed ${seed.address}: ${why}`);
  };
  const tryOne = async (seed: SocketAddress, linked: SocketAddress[]): Promise<void> => {
    const found = await lookup(seed.address, { all: true });
    const fresh = found.filter(
      ({ address }) => !linked.some((at) => at.address === address && at.port === seed.port),
    );
    await Promise.all(fresh.map(({ address }) => dial({ address, port: seed.port })));
    complaints.delete(seed);
  };
  return {
    dial: (linked) => {
      for (const seed of seeds) {
        if (trying.has(seed)) continue;
        trying.add(seed);
        tryOne(seed, linked)
          .catch((error) => complain(seed, errorText(error)))
          .finally(() => trying.delete(seed));
      }
    },
  };
}
