/** Gives running guests what their engine cannot. They get routes to the mesh if another of their networks has the default route. They get the mesh's DNS names if they were connected after their creation, when their resolvers were fixed. */

import { addressIn, blockWith, rangeText } from '../../../../protocol/base/addresses/range.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { leasesOf } from '../../../../protocol/model/leases.ts';
import { namesAround } from '../../../../protocol/network/dns/guests.ts';
import { ownGuests } from '../../../../protocol/network/overlay/guests.ts';
import { run } from '../../../base/system/tools.ts';
import { LOAD, redirectRules } from '../../../drivers/engine/docker/host-names.ts';
import { emptied } from '../../../drivers/network/nft-text.ts';
import { bridgeOf } from '../fleet/networks.ts';
import { byAddress, inspected, type Local, type Plain } from './own-engine.ts';

const TABLE = 'shoal_guest';
/** The smallest subnet around the virtual IPs. */
const VIRTUAL_IPS = '240.0.0.0/4';

interface Wiring {
  address: string;
  range: string;
  names: string[];
}

function wiringsOf(state: State): Wiring[] {
  const { range } = leasesOf(state);
  if (!range) return [];
  return ownGuests(state).map((guest) => ({
    address: guest.address,
    range: rangeText(range),
    names: state.config.containerDns.length > 0 ? namesAround(state, guest) : [],
  }));
}

/** The last wiring of each guest, by address, with the id of the endpoint, which is new after each start. */
const wired = new Map<string, string>();

/** Wires each guest that has started or whose names have changed, or `only` the container with this id. Throws the first fault. */
export async function wireGuests(
  local: Local,
  only?: string,
  listed?: Map<string | undefined, Plain>,
): Promise<void> {
  const wirings = local.host.member?.loop.read(wiringsOf) ?? [];
  if (wirings.length === 0) return;
  const containers = listed ?? (await byAddress(local));
  await Promise.all(
    wirings.map(async (wiring) => {
      const container = containers.get(wiring.address);
      const endpoint = container && bridgeOf(container)?.[1].EndpointID;
      const key = JSON.stringify([endpoint, wiring]);
      if (!endpoint || (only ?? container.Id) !== container.Id || wired.get(wiring.address) === key) return;
      await wire(await inspected(local, container.Id), wiring);
      wired.set(wiring.address, key);
    }),
  );
}

async function wire(container: Plain, { address, range, names }: Wiring): Promise<void> {
  const gateway = addressIn(blockWith(address) ?? 0, 1);
  const routes = [range, VIRTUAL_IPS].map((subnet) => `route replace ${subnet} via ${gateway}\n`);
  await inside(container, ['ip', '-batch', '-'], routes.join(''));
  if (!container.HostConfig?.Dns?.includes(gateway))
    await inside(container, ['sh', '-c', LOAD], redirectRules(TABLE, names, gateway));
}

/** Gives the names back to Docker's resolver. The routes end with the interface. */
export const unwire = (container: Plain): Promise<unknown> =>
  inside(container, ['nft', '-f', '-'], emptied('ip', TABLE)).catch(() => undefined);

async function inside({ NetworkSettings }: Plain, command: string[], input: string): Promise<void> {
  if (NetworkSettings?.SandboxKey)
    await run('nsenter', [`--net=${NetworkSettings.SandboxKey}`, ...command], input);
}
