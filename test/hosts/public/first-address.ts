// A visitor that takes only the first address of a name, and the loss of that host.
import { setTimeout as pause } from 'node:timers/promises';
import { PUBLIC_ADDRESS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { type Bed, type Host, until } from '../bed.ts';
import { reachableHosts, tell } from '../mesh.ts';
import { HEAL_MS } from '../run.ts';
import { addressesAt, type Bind, firstAddress } from './bind.ts';
import { visit } from './visitor.ts';

export async function addZone(bed: Bed, bind: Bind, zone: string, ...flags: string[]): Promise<void> {
  for (const { name, address } of reachableHosts(bed))
    await tell(bed.host(1), 'host', 'label', name, `${PUBLIC_ADDRESS_LABEL}=${address}`);
  await tell(bed.host(1), 'domains', 'zone', 'add', zone, ...bind.flags, ...flags);
}

export const untilNamed = (bind: Bind, name: string, hosts: Host[]) =>
  until(
    `DNS names ${hosts.map((host) => host.name)}`,
    HEAL_MS,
    async () =>
      `${(await addressesAt(bind.server, name)).sort()}` === `${hosts.map(({ address }) => address).sort()}`,
  );

/**
 * Lets five visitors ask during `change` and for two TTLs more. Returns when each failed request was sent.
 */
export async function failuresDuring(
  bind: Bind,
  name: string,
  change: () => Promise<unknown>,
): Promise<number[]> {
  const failed: number[] = [];
  let isOver = false;
  const visitors = [0, 1, 2, 3, 4].map(async (number) => {
    const resolve = firstAddress(bind.server, name);
    for (await pause(number * 1_000); !isOver; await pause(200)) {
      const at = Date.now();
      const answer = await resolve()
        .then((address) =>
          visit(address, `http://${name}/.well-known/shoal-health`, { signal: AbortSignal.timeout(2_000) }),
        )
        .catch(() => null);
      if (answer?.status !== 200) failed.push(at);
    }
  });
  try {
    await pause(5_000);
    await change();
    await pause(10_000);
  } finally {
    isOver = true;
    await Promise.all(visitors);
  }
  return failed;
}
