/** Describes this host's own networks, without the overlay network. */
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { z } from 'zod';
import { parseSubnet, type Subnet } from '../../../protocol/base/addresses/subnet.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { SocketAddress } from '../../../protocol/base/identity.ts';
import { defaultRouteDevice } from '../../base/system/address.ts';
import { IP_ROUTE_PROTO, OVERLAY_DEVICES } from '../../base/system/link-names.ts';
import { execTool } from '../../base/system/tools.ts';

/** This host's address, MTU and routes on the network that carries the overlay. */
export interface Underlay {
  /** this host's present address, to which others send its tunnel packets */
  address(): string;
  /** where its agent listens */
  listen: SocketAddress;
  /** largest packet of its network at present */
  mtu(): number;
  /** subnets that it has other routes to */
  taken: readonly Subnet[];
}

const USUAL_MTU = 1_500;

/** The range of MTUs that a host's lease may state. */
export const MTU_LIMITS = { min: 576, max: 65_535 } as const;

/**
 * Returns the largest packet of the address's device. An address that is on no device, as behind a NAT
 * router, is reached over the internet: it has the usual size, or that of the default route's device if that
 * is smaller.
 */
export function readMtu(address: string, devices = networkInterfaces(), mtuOf = mtuOfDevice): number {
  const own = Object.keys(devices).find((name) => devices[name]?.some((entry) => entry.address === address));
  const mtu = own === undefined ? Math.min(USUAL_MTU, mtuOf(defaultRouteDevice() ?? '')) : mtuOf(own);
  return Math.min(Math.max(mtu, MTU_LIMITS.min), MTU_LIMITS.max);
}

function mtuOfDevice(name: string): number {
  // A second address of a device may have its own name, such as `eth0:1`.
  return tryOr(USUAL_MTU, () => Number(readFileSync(`/sys/class/net/${name.split(':')[0]}/mtu`, 'utf8')));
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
 * Lists every subnet that this host has a route to, except by the default route and by our own. It reads all
 * tables, since some private networks (Tailscale) have their own.
 */
export const readRoutedSubnets = async (): Promise<Subnet[]> =>
  parseRoutedSubnets(await execTool('ip', ['-json', '-4', 'route', 'show', 'table', 'all']));

export const parseRoutedSubnets = (routes: string): Subnet[] =>
  routesShape
    .parse(JSON.parse(routes))
    .filter(({ type }) => type === undefined)
    .filter(({ dev = '', protocol }) => !OVERLAY_DEVICES.includes(dev) && protocol !== IP_ROUTE_PROTO)
    .flatMap(({ dst }) => (EVERYWHERE.includes(dst) ? [] : (parseSubnet(dst) ?? [])));
