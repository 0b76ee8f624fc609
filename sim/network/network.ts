/** Connects the hosts by datagrams, TCP probes and the agents' connections, over paths that can be cut. */

import type { TcpProbeOutcome } from '../../protocol/base/input.ts';
import type { Message } from '../../protocol/base/message.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { decodeMessage, encodeMessage } from '../../protocol/gossip/validate.ts';
import { DISCARD_PORT } from '../../protocol/membership/verdict/endpoints.ts';
import { listens, running } from '../engine/engine.ts';
import { stepMachine } from '../machine/heartbeats.ts';
import type { Host } from '../machine/host.ts';
import { enter } from '../machine/process.ts';
import type { Wire } from '../machine/wire.ts';
import { after, streamOf, type World } from '../world/world.ts';
import { broadcast, closeAll, createLinks, dial, send, setRing, tend } from './connections.ts';
import { count, type Network } from './fabric.ts';
import { connects, createPaths, crossesLine, isOpenBothWays, sendDatagram, sendReliably } from './paths.ts';
import { containerAcross, createRouter, dialledHost, routeDatagram } from './sites.ts';

export type { Network };

export function createNetwork(world: World): Network {
  const net: Network = {
    world,
    paths: createPaths(streamOf(world, 'network')),
    router: createRouter(),
    announcements: streamOf(world, 'announcements'),
    hosts: new Map(),
    links: new Map(),
    connections: new Set(),
    nextFlood: 1,
    floodLoss: 0,
    sent: new Map(),
    isCoded: false,
    onSend: () => undefined,
  };
  after(world, 0, () => tend(net));
  return net;
}

export const createWire = (net: Network): Wire => ({
  datagram: (from, address, port, bytes) => datagram(net, from, address, port, bytes),
  send: (from, to, message) => send(net, from, to, pass(net, from, message)),
  broadcast: (from, message) => broadcast(net, from, pass(net, from, message)),
  announce: (from, said) => announce(net, from, said),
  dial: (from, at) => dial(net, from, at, () => undefined),
  setLinks: (from, ring, known) => setRing(net, from, ring, known),
  probe: (from, address, port, timeoutMs, done) => probe(net, from, address, port, timeoutMs, done),
  opened: (agent) => void net.links.set(agent, createLinks()),
  closed: (host, agent) => {
    closeAll(net, host, agent);
    net.links.delete(agent);
  },
});

/**
 * Hands a message over so that neither side can change the other's data: as a frozen object, or decoded again
 * by the real codec.
 */
function pass(net: Network, from: Host, message: Message): Message {
  if (!net.isCoded) return freezeMessage(message);
  const { maxMessageBytes, maxBodyBytes } = from.config.tunables;
  const decoded = decodeMessage(encodeMessage(message), { maxMessageBytes, maxBodyBytes });
  if ('message' in decoded) return decoded.message;
  throw new Error(`message ${message.type} does not survive the codec: ${JSON.stringify(decoded)}`);
}

function freezeMessage(message: Message): Message {
  if (message.type === 'rows') for (const row of message.rows) Object.freeze(row);
  return Object.freeze(message);
}

function datagram(net: Network, from: Host, address: string, port: number, bytes: Uint8Array): void {
  count(net, 'datagram', bytes);
  const route = routeDatagram(net, from, { address, port });
  if (!route) return;
  const { to, source, target } = route;
  for (const ms of sendDatagram(net.paths, from.id, to.id)) {
    after(net.world, ms, () => {
      if (!to.agent || to.port !== target.port || to.address !== target.address) return;
      enter(to.agent.process, () => stepMachine(to, { kind: 'datagram', bytes, ...source }));
    });
  }
}

/** Sends a multicast. The hosts of a site are on one network, and each gets it or not, like any datagram. */
function announce(net: Network, from: Host, said: Uint8Array): void {
  count(net, 'announcement', said);
  const { address } = from;
  // Announcements have random numbers of their own, so the rest of a run does not depend on them.
  const paths = { ...net.paths, random: net.announcements };
  for (const to of net.hosts.values()) {
    if (to === from || crossesLine(paths, from.id, to.id)) continue;
    for (const ms of sendDatagram(paths, from.id, to.id))
      after(net.world, ms, () => {
        const { agent } = to;
        if (agent) enter(agent.process, () => agent.loop.post({ kind: 'announced', said, address }));
      });
  }
}

/**
 * A TCP connect. A live kernel accepts for its listeners and refuses other ports; a dead host does not
 * answer.
 */
function probe(
  net: Network,
  from: Host,
  address: string,
  port: number,
  timeoutMs: Millis,
  done: (outcome: TcpProbeOutcome) => void,
): void {
  count(net, 'probe', 'probe');
  if (address === net.router.address) return after(net.world, 2 * net.paths.lineMs, () => done('refused'));
  const across = containerAcross(net, from, { address, port });
  const to = across?.host ?? dialledHost(net, from, address) ?? hostOfPortless(net, address, port);
  const ms = to ? sendReliably(net.paths, from.id, to.id) + sendReliably(net.paths, to.id, from.id) : 0;
  const passes = port === to?.port ? connects : isOpenBothWays;
  if (!to?.hasPower || ms > timeoutMs || !passes(net.paths, from.id, to.id)) {
    after(net.world, timeoutMs, () => done('timeout'));
    return;
  }
  after(net.world, ms, () => done(accepts(to, across?.published ?? port) ? 'open' : 'refused'));
}

/**
 * Finds the host of a running container that is tried at its own address, where nothing listens (rule V21).
 */
const hostOfPortless = (net: Network, address: string, port: number): Host | undefined =>
  port === DISCARD_PORT
    ? [...net.hosts.values()].find(({ engine }) => running(engine).some((seen) => seen.address === address))
    : undefined;

const accepts = (host: Host, port: number): boolean =>
  host.hasPower && (port === host.port ? host.agent !== null : listens(host.engine, port));
