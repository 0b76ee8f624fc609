/** Resolves the names given with `--seed`, and dials the members at their current addresses. */
import { lookup } from 'node:dns/promises';
import type { Address } from '../../../protocol/base/identity.ts';
import { textOf } from '../../base/system/error-text.ts';
import { within } from '../../base/waiting.ts';

const LOOKUP_MS = 5_000;

/** Returns the present addresses of the seeds. A name that fails is left out, since `createSeeds` logs it. */
export async function resolveSeeds(seeds: Address[]): Promise<Address[]> {
  const lookups = seeds.map(async ({ address: name, port }) => {
    const found = await within(lookup(name, { all: true }), LOOKUP_MS).catch(() => []);
    return found.map(({ address }) => ({ address, port }));
  });
  return (await Promise.all(lookups)).flat();
}

export interface Seeds {
  /** dials all addresses of all names, except the addresses in `linked`; a name that is still being tried is skipped */
  dial(linked: Address[]): void;
}

export function createSeeds(
  seeds: Address[],
  dial: (at: Address) => Promise<unknown>,
  log: (line: string) => void,
): Seeds {
  const trying = new Set<Address>();
  const complaints = new Map<Address, string>();
  const complain = (seed: Address, why: string): void => {
    if (complaints.get(seed) === why) return;
    complaints.set(seed, why);
    log(`cannot reach the seed ${seed.address}: ${why}`);
  };
  const tryOne = async (seed: Address, linked: Address[]): Promise<void> => {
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
          .catch((error) => complain(seed, textOf(error)))
          .finally(() => trying.delete(seed));
      }
    },
  };
}
