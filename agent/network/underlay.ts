/** Describes this host's own networks, without the overlay network. */
import { z } from 'zod';
import { parseSubnet, type Subnet } from '../../protocol/addresses/subnet.ts';
import type { Address } from '../../protocol/identity.ts';
import { DEVICES, ROUTE_PROTOCOL } from './names.ts';
import { run } from './tools.ts';

/** This host's place among the others. */
export interface Underlay {
  /** this host's present address, to which others send its tunnel packets */
  address(): string;
  /** where its agent listens */
  listen: Address;
  /** largest packet of its network */
  mtu: number;
  /** subnets that it has other routes to */
  taken: readonly Subnet[];
}

const USUAL_MTU = 1_500;

const addressesShape = z.array(
  z.object({ mtu: z.number().optional(), addr_info: z.array(z.object({ local: z.string().optional() })) }),
);

/**
 * Returns the largest packet of the address's device. An address that is not on this host, as behind a NAT router,
 * has the usual size.
 */
export async function readMtu(address: string): Promise<number> {
  const devices = addressesShape.parse(JSON.parse(await run('ip', ['-json', '-4', 'address', 'show'])));
  const own = devices.find(({ addr_info }) => addr_info.some(({ local }) => local === address));
  return Math.min(own?.mtu ?? USUAL_MTU, 65_535);
}

const routesShape = z.array(
  z.object({
    dst: z.string(),
    dev: z.string().optional(),
    protocol: z.string().optional(),
    /** local, broadcast and the like; a plain route has none */
    type: z.string().optional(),
  }),
);

/** The default route. VPNs write it as two halves, which then win over it. */
const EVERYWHERE = ['default', '0.0.0.0/1', '128.0.0.0/1'];

/**
 * Lists every subnet that this host has a route to, except by the default route and by our own. It reads all tables,
 * since some private networks (Tailscale) have their own.
 */
export const readRoutedSubnets = async (): Promise<Subnet[]> =>
  routedSubnets(await run('ip', ['-json', '-4', 'route', 'show', 'table', 'all']));

export const routedSubnets = (routes: string): Subnet[] =>
  routesShape
    .parse(JSON.parse(routes))
    .filter(({ type }) => type === undefined)
    .filter(({ dev = '', protocol }) => !DEVICES.includes(dev) && protocol !== ROUTE_PROTOCOL)
    .flatMap(({ dst }) => (EVERYWHERE.includes(dst) ? [] : (parseSubnet(dst) ?? [])));
