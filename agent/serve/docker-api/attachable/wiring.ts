/**
 * Gives running guests what their engine cannot. They get routes to the mesh if another of their networks has
 * the default route. They get the mesh's DNS names if they were connected after their creation, when their
 * resolvers were fixed.
 */

import { addressInBlock, ipBlockOf, rangeCidr } from '../../../../protocol/base/addresses/range.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { blockLeasesOf } from '../../../../protocol/model/leases.ts';
import { namesVisibleToGuest } from '../../../../protocol/network/dns/guests.ts';
import { ownGuests } from '../../../../protocol/network/overlay/guests.ts';
import { execTool } from '../../../base/system/tools.ts';
import { dnsRedirectRules, LOAD_DNS_REDIRECT_COMMAND } from '../../../drivers/engine/docker/host-names.ts';
import { nftDeleteTable } from '../../../drivers/network/nft-text.ts';
import { bridgeEndpoint } from '../fleet/networks.ts';
import {
  containersByAddress,
  inspectLocalContainer,
  type LocalEngine,
  type PlainContainer,
} from './own-engine.ts';

const TABLE = 'shoal_guest';
/** The smallest subnet around the virtual IPs. */
const VIRTUAL_IPS = '240.0.0.0/4';

interface Wiring {
  address: string;
  range: string;
  names: string[];
}

function wiringsOf(state: State): Wiring[] {
  const { range } = blockLeasesOf(state);
  if (!range) return [];
  return ownGuests(state).map((guest) => ({
    address: guest.address,
    range: rangeCidr(range),
    names: state.config.containerDns.length > 0 ? namesVisibleToGuest(state, guest) : [],
  }));
}

/** The last wiring of each guest, by address, with the id of the endpoint, which is new after each start. */
const wired = new Map<string, string>();

/**
 * Wires each guest that has started or whose names have changed, or `only` the container with this id. Throws
 * the first fault.
 */
export async function configureGuestNetworking(
  local: LocalEngine,
  only?: string,
  listed?: Map<string | undefined, PlainContainer>,
): Promise<void> {
  const wirings = local.host.member?.loop.read(wiringsOf) ?? [];
  if (wirings.length === 0) return;
  const containers = listed ?? (await containersByAddress(local));
  await Promise.all(
    wirings.map(async (wiring) => {
      const container = containers.get(wiring.address);
      const endpoint = container && bridgeEndpoint(container)?.[1].EndpointID;
      const key = JSON.stringify([endpoint, wiring]);
      if (!endpoint || (only ?? container.Id) !== container.Id || wired.get(wiring.address) === key) return;
      await wire(await inspectLocalContainer(local, container.Id), wiring);
      wired.set(wiring.address, key);
    }),
  );
}

async function wire(container: PlainContainer, { address, range, names }: Wiring): Promise<void> {
  const gateway = addressInBlock(ipBlockOf(address) ?? 0, 1);
  const routes = [range, VIRTUAL_IPS].map((subnet) => `route replace ${subnet} via ${gateway}\n`);
  await inside(container, ['ip', '-batch', '-'], routes.join(''));
  if (!container.HostConfig?.Dns?.includes(gateway))
    await inside(container, ['sh', '-c', LOAD_DNS_REDIRECT_COMMAND], dnsRedirectRules(TABLE, names, gateway));
}

/** Gives the names back to Docker's resolver. The routes end with the interface. */
export const resetGuestDns = (container: PlainContainer): Promise<unknown> =>
  inside(container, ['nft', '-f', '-'], nftDeleteTable('ip', TABLE)).catch(() => undefined);

async function inside({ NetworkSettings }: PlainContainer, command: string[], input: string): Promise<void> {
  if (NetworkSettings?.SandboxKey)
    await execTool('nsenter', [`--net=${NetworkSettings.SandboxKey}`, ...command], input);
}
