/**
 * The mesh as the agent sees it: hosts, messages, floods and calls; libp2p is used only behind this file.
 * Connections carry nothing else until both sides have checked each other's certificates.
 */

import type { Connection, Libp2p, Stream } from '@libp2p/interface';
import type { PeerEndpoint } from '../../../protocol/base/effect.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { remoteAddress, toMultiaddr } from './address.ts';
import { limitUnreadBytes, trackedCallStream } from './call-streams.ts';
import { closeRevokedLinks, type RevocationState, requireMemberLink, screenNewLink } from './cutoff.ts';
import { ackOverdueMs, enableTcpKeepalive, isLinkDead } from './dead-links.ts';
import { addressDialler } from './dial-address.ts';
import {
  createDialler,
  type Dialler,
  isNeighbour,
  openStreamTo,
  redialNeighbour,
  setKnownHosts,
  setNeighbours,
  stopDialling,
} from './dialler.ts';
import { createFloodLimit } from './flood-limit.ts';
import { type CallStream, readFrames } from './frame-stream.ts';
import {
  addFloodLink,
  createFloodPubsub,
  type FloodPubsub,
  hasInboundGossip,
  publishFlood,
  removeFloodLink,
  repairFloodStreams,
  startFlood,
} from './gossip.ts';
import { HANDSHAKE_PROTOCOL } from './handshake.ts';
import {
  activeLink,
  awaitVerifiedLink,
  closeLinksTo,
  createLinkTable,
  type LinkTable,
  type MeshLink,
  untrackConnection,
} from './links.ts';
import { createLibp2pNode, listeningPort, startLibp2pNode } from './node.ts';
import type { TransportOptions } from './options.ts';
import { createOutbox, dropOutboxStream, enqueueMessage, type Outbox, UNICAST_PROTOCOL } from './outbox.ts';
import { closeReplacedLink } from './replaced.ts';
import type { PendingBulkTickets } from './second-connection.ts';
import { loadTcpInfoBinding } from './tcp-info.ts';
import { answerHandshake, beginHandshake, type HandshakeContext } from './welcome.ts';

export type { CallStream } from './frame-stream.ts';

export interface MeshTransport {
  /** Starts listening. Throws one line when the address cannot be used. */
  start(): Promise<void>;
  /** Sets the ring neighbours. They are dialled until they answer, and carry the flood. */
  setLinks(targets: readonly PeerEndpoint[]): void;
  /**
   * Sets the addresses of all members, for on-demand links, which carry no flood and close after 30 s idle.
   */
  know(targets: readonly PeerEndpoint[]): void;
  /** Dials a member whose id is not known yet. Rejects with one line. */
  dial(address: string, port: number): Promise<HostId>;
  /** Connects to a host that is not a member, if it has that address. Never throws. */
  visit(target: PeerEndpoint): void;
  /**
   * Sends a message of up to 1 MiB, at most once, and in order within one connection. Never throws: messages
   * that cannot be delivered are logged.
   */
  send(host: HostId, bytes: Uint8Array): void;
  /**
   * Sends a message to every member, once each. The same bytes are not sent again within 2 minutes. Never
   * throws.
   */
  broadcast(bytes: Uint8Array): void;
  /** Opens a call. Rejects with one line when the host cannot be reached. */
  call(host: HostId, signal: AbortSignal): Promise<CallStream>;
  /** Ends every connection to that host now. A neighbour is dialled again. */
  drop(host: HostId): void;
  /**
   * For how long the host's kernel has owed an acknowledgement; 0 without a link. Exact only if it is called
   * often.
   */
  overdueMs(host: HostId): number;
  close(): Promise<void>;
  /** the port in use, once started */
  readonly address: { port: number };
}

export const CALL_PROTOCOL = '/shoal/call/1';

const IDLE_MS = 30_000;
const VISIT_MS = 5_000;
const OPEN_STREAM_MS = 10_000;
const MAX_CALLS_PER_LINK = 256;
/** Time for which a host that sent far too much is refused. */
const SHUNNED_MS = 60_000;

interface Parts {
  options: TransportOptions;
  log: (line: string) => void;
  table: LinkTable;
  welcoming: HandshakeContext;
  cutoff: RevocationState;
  gossip: FloodPubsub;
  dialler: Dialler;
  outbox: Outbox;
  /** hosts that sent far too much, each with the monotonic time until which it is refused */
  shunned: Map<HostId, number>;
  expected: PendingBulkTickets;
  node?: Libp2p;
  stopMending?: () => void;
  port: number;
  closed: boolean;
}

export function createMeshTransport(options: TransportOptions): MeshTransport {
  const parts = assemble(options);
  return {
    start: () => start(parts),
    setLinks: (targets) => setLinks(parts, targets),
    know: (targets) => setKnownHosts(parts.dialler, targets),
    dial: addressDialler(parts.table, (address, signal) => dialNode(parts, address, signal)),
    visit: (target) => void parts.dialler.connect(target, AbortSignal.timeout(VISIT_MS)).catch(() => {}),
    send: (host, bytes) => enqueueMessage(parts.outbox, host, bytes),
    broadcast: (bytes) => {
      publishFlood(parts.gossip, bytes).catch((error) =>
        parts.log(`a message could not be broadcast: ${String(error)}`),
      );
    },
    call: (host, signal) => openCall(parts, host, signal),
    drop: (host) => closeLinksTo(parts.table, host),
    overdueMs: (host) => {
      const link = activeLink(parts.table, host);
      return link ? ackOverdueMs(link) : 0;
    },
    close: () => close(parts),
    address: {
      get port() {
        return parts.port;
      },
    },
  };
}

function assemble(options: TransportOptions): Parts {
  const log = options.log ?? (() => {});
  const ownHost = options.identity.host;
  const table = createLinkTable(
    {
      up: (link) => linkUp(parts, link),
      replaced: (old, link) => linkReplaced(parts, old, link),
      down: (link) => linkDown(parts, link),
    },
    options.lives ?? (() => false),
  );
  const cutoff: RevocationState = {
    table,
    standing: options.standing ?? (() => 'member'),
    short: new WeakSet(),
  };
  const gossip = createFloodPubsub(async (connection) =>
    requireMemberLink(cutoff, await awaitVerifiedLink(table, connection)),
  );
  const connect = (target: PeerEndpoint, signal: AbortSignal): Promise<Connection> =>
    dialNode(parts, toMultiaddr(target.address, target.port, target.publicKey), signal);
  const dialler = createDialler({ table, ownHost, connect, log });
  const open: Outbox['open'] = (host, signal) => openStreamTo(dialler, host, UNICAST_PROTOCOL, signal);
  const outbox = createOutbox({ open, log });
  const welcoming: HandshakeContext = {
    table,
    ownHost,
    mesh: options.mesh,
    chain: options.chain,
    crypto: options.crypto,
    admitter: options.admitter,
    shunned: (host) => performance.now() < (parts.shunned.get(host) ?? 0),
    budgets: new Map(),
    wall: options.wall ?? Date.now,
    log,
  };
  const parts: Parts = {
    options,
    log,
    table,
    welcoming,
    cutoff,
    gossip,
    dialler,
    outbox,
    shunned: new Map(),
    expected: new Map(),
    port: options.listen.port,
    closed: false,
  };
  return parts;
}

async function start(parts: Parts): Promise<void> {
  const { options, gossip, welcoming, table, expected } = parts;
  const { seed } = options.identity.signing;
  await loadTcpInfoBinding();
  const node = await createLibp2pNode({
    seed,
    mesh: options.mesh,
    listen: options.listen,
    gossip,
    expected,
    lives: table.lives,
  });
  parts.node = node;
  node.addEventListener('connection:open', (event) => beginHandshake(welcoming, event.detail));
  node.addEventListener('connection:close', ({ detail }) => {
    untrackConnection(table, detail);
    // Remove non-members from the peer store at once: they can make any number of keys.
    if (table.seen.get(detail)?.host === undefined) node.peerStore.delete(detail.remotePeer).catch(() => {});
  });
  await node.handle(HANDSHAKE_PROTOCOL, (stream, connection) =>
    answerHandshake(welcoming, stream, connection),
  );
  await node.handle(UNICAST_PROTOCOL, (stream, connection) => receiveFrames(parts, stream, connection));
  await node.handle(CALL_PROTOCOL, (stream, connection) => receiveCall(parts, stream, connection), {
    maxInboundStreams: MAX_CALLS_PER_LINK,
    maxOutboundStreams: MAX_CALLS_PER_LINK,
  });
  await startLibp2pNode(node, options.listen);
  parts.port = listeningPort(node);
  const linkOfPeer = (peerId: string): MeshLink | undefined =>
    [...gossip.streams.keys()].find((known) => known.connection.remotePeer.toString() === peerId);
  const limit = createFloodLimit(() => performance.now());
  const isTaken = (peerId: string, bytes: number): boolean => {
    const verdict = limit(peerId, bytes);
    const link = verdict === 'flooder' ? linkOfPeer(peerId) : undefined;
    if (link) shun(parts, link.host);
    return verdict === 'take';
  };
  startFlood(gossip, isTaken, (peerId, bytes) => {
    const link = linkOfPeer(peerId);
    if (link) options.events.flood(link.host, bytes);
  });
  parts.stopMending = everySeconds(1, () => mend(parts));
}

function shun(parts: Parts, host: HostId): void {
  parts.log(`host ${host} is broadcasting too many messages: it is blocked for ${SHUNNED_MS / 1000} s`);
  parts.shunned.set(host, performance.now() + SHUNNED_MS);
  closeLinksTo(parts.table, host);
}

async function close(parts: Parts): Promise<void> {
  parts.closed = true;
  parts.stopMending?.();
  stopDialling(parts.dialler);
  await parts.node?.stop();
}

function setLinks(parts: Parts, targets: readonly PeerEndpoint[]): void {
  const { added, removed } = setNeighbours(parts.dialler, targets);
  closeRevokedLinks(parts.cutoff);
  for (const host of removed) {
    const link = activeLink(parts.table, host);
    if (link) removeFloodLink(parts.gossip, link);
  }
  for (const host of added) {
    const link = activeLink(parts.table, host);
    if (link) addFloodLink(parts.gossip, link);
  }
}

function linkUp(parts: Parts, link: MeshLink): void {
  enableTcpKeepalive(link);
  if (isNeighbour(parts.dialler, link.host)) addFloodLink(parts.gossip, link);
  tellUp(parts, link);
}

function tellUp({ options, cutoff }: Parts, link: MeshLink): void {
  if (!screenNewLink(cutoff, link)) return;
  const { address, port } = remoteAddress(link.connection);
  options.events.peerUp(link.host, { chain: link.chain, address, port, inbound: link.inbound });
}

function linkReplaced(parts: Parts, old: MeshLink, link: MeshLink): void {
  enableTcpKeepalive(link);
  removeFloodLink(parts.gossip, old);
  dropOutboxStream(parts.outbox, old);
  void closeReplacedLink(old);
  if (isNeighbour(parts.dialler, link.host)) addFloodLink(parts.gossip, link);
  // Report the host again: it may have a new address, or a cloned machine may be using its key.
  tellUp(parts, link);
}

function linkDown(parts: Parts, link: MeshLink): void {
  removeFloodLink(parts.gossip, link);
  dropOutboxStream(parts.outbox, link);
  redialNeighbour(parts.dialler, link.host);
  // Do not report lost hosts while this host is closing the mesh itself.
  if (!parts.closed) parts.options.events.peerDown(link.host);
}

/** Repairs the flood, and closes revoked links, dead links and idle on-demand links. */
function mend(parts: Parts): void {
  closeRevokedLinks(parts.cutoff);
  repairFloodStreams(parts.gossip);
  const now = performance.now();
  for (const link of parts.table.active.values()) {
    if (isLinkDead(link)) {
      parts.log(`the connection to host ${link.host} carries nothing: it is replaced`);
      link.connection.abort(new Error('the connection to the host was lost'));
      continue;
    }
    const needed =
      isNeighbour(parts.dialler, link.host) || hasInboundGossip(parts.gossip, link) || link.calls > 0;
    if (needed || now - link.usedAt < (parts.options.idleMs ?? IDLE_MS)) continue;
    link.connection.close().catch(() => link.connection.abort(new Error('idle')));
  }
}

async function dialNode(
  parts: Parts,
  address: ReturnType<typeof toMultiaddr>,
  signal: AbortSignal,
): Promise<Connection> {
  if (!parts.node) throw new Error('the mesh is not started');
  return parts.node.dial(address, { signal });
}

async function receiveFrames(parts: Parts, stream: Stream, connection: Connection): Promise<void> {
  const link = await admitted(stream, awaitVerifiedLink(parts.table, connection));
  if (!link) return;
  const receive = (message: Uint8Array): Promise<void> | undefined => {
    link.usedAt = performance.now();
    return parts.options.events.frame(link.host, message);
  };
  readFrames(stream, receive, () => void stream.close().catch(() => {}));
}

async function receiveCall(parts: Parts, stream: Stream, connection: Connection): Promise<void> {
  const ofCaller = awaitVerifiedLink(parts.table, connection).then((link) =>
    requireMemberLink(parts.cutoff, link),
  );
  const link = await admitted(stream, ofCaller);
  if (!link) return;
  parts.options.events.call(
    link.host,
    trackedCallStream(parts.expected, link, stream, limitUnreadBytes(link, stream)),
  );
}

/**
 * Returns the link behind a stream. If the connection belongs to no member, the stream is closed and the
 * result is undefined.
 */
async function admitted(stream: Stream, link: Promise<MeshLink>): Promise<MeshLink | undefined> {
  try {
    return await link;
  } catch (error) {
    stream.abort(error instanceof Error ? error : new Error(String(error)));
    return undefined;
  }
}

async function openCall(parts: Parts, host: HostId, signal: AbortSignal): Promise<CallStream> {
  const within = AbortSignal.any([signal, AbortSignal.timeout(OPEN_STREAM_MS)]);
  const { link, stream } = await openStreamTo(parts.dialler, host, CALL_PROTOCOL, within);
  const call = trackedCallStream(parts.expected, requireMemberLink(parts.cutoff, link), stream);
  signal.addEventListener('abort', () => call.abort('cancelled'), { once: true });
  return call;
}
