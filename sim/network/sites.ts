/**
 * A second site behind a NAT router, which lets in only answers. The hosts there have private addresses, and
 * all others public ones.
 */

import { addressInBlock } from '../../protocol/base/addresses/range.ts';
import type { SocketAddress } from '../../protocol/base/identity.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { running } from '../engine/engine.ts';
import type { Host } from '../machine/host.ts';
import { hostAt, type Network } from './fabric.ts';
import { crossesLine } from './paths.ts';

/** A router forgets a flow of datagrams after this time without an outgoing one. */
const FLOW_MS = 30_000;
const FIRST_PORT = 40_000;

export interface Router {
  address: string;
  /** the flows of datagrams, in the order of their ports */
  flows: { inside: Host; outside: Host; usedAt: Millis }[];
  /** number of packets that were sent to a private address from outside, where it may be another machine's */
  strays: number;
}

export const createRouter = (): Router => ({ address: '198.51.100.1', flows: [], strays: 0 });

const isOutward = ({ paths: { home } }: Network, from: Host, to: Host): boolean =>
  home.has(from.id) && !home.has(to.id);

/** Returns the address under which one host sees the other's connections. */
export const seenAs = (net: Network, host: Host, by: Host): string =>
  isOutward(net, host, by) ? net.router.address : host.address;

function routedTo(net: Network, from: Host, address: string): Host | undefined {
  const to = hostAt(net, address);
  if (!to || !isOutward(net, to, from)) return to;
  net.router.strays += 1;
  return undefined;
}

const hasPeer = ({ net }: Host, peer: Host): boolean =>
  net.wireGuard === 'works' &&
  (net.plan?.peers ?? []).some(({ block, way }) => block === peer.net.block && way);

const hasTunnel = (a: Host, b: Host): boolean => hasPeer(a, b) && hasPeer(b, a);

/**
 * Returns the host that a TCP connect reaches. It passes the router only inside WireGuard, while both hosts
 * have that peer.
 */
export function dialledHost(net: Network, from: Host, address: string): Host | undefined {
  for (const id of net.paths.home) {
    const to = net.hosts.get(id);
    if (!to?.net.block || addressInBlock(to.net.block, 0) !== address) continue;
    if (hasTunnel(from, to)) return to;
  }
  return routedTo(net, from, address);
}

/**
 * Finds a container of the other site by its own address. `published` stands for the given port on its host.
 */
export function containerAcross(net: Network, from: Host, { address, port }: SocketAddress) {
  for (const host of net.paths.home.size > 0 ? net.hosts.values() : []) {
    if (!crossesLine(net.paths, from.id, host.id) || !hasTunnel(from, host)) continue;
    const container = running(host.engine).find((seen) => seen.address === address);
    if (container)
      return { host, published: container.ports.find(({ target }) => target === port)?.published };
  }
  return undefined;
}

/** Returns the host that gets a datagram, with both addresses as it sees them. */
export function routeDatagram(
  net: Network,
  from: Host,
  target: SocketAddress,
): { to: Host; source: SocketAddress; target: SocketAddress } | undefined {
  const { router, world } = net;
  const source = { address: from.address, port: from.port };
  if (target.address === router.address) {
    const flow = router.flows[target.port - FIRST_PORT];
    if (flow?.outside !== from || world.now - flow.usedAt > FLOW_MS) return undefined;
    const to = flow.inside;
    return { to, source, target: { address: to.address, port: to.port } };
  }
  const to = routedTo(net, from, target.address);
  if (!to || !isOutward(net, from, to)) return to && { to, source, target };
  const known = router.flows.findIndex(({ inside, outside }) => inside === from && outside === to);
  const at = known < 0 ? router.flows.length : known;
  router.flows[at] = { inside: from, outside: to, usedAt: world.now };
  return { to, source: { address: router.address, port: FIRST_PORT + at }, target };
}
