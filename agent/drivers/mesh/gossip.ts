/**
 * Floods messages to all members over one gossipsub topic, on the links to the ring neighbours. gossipsub
 * learns of a peer only when its link is added here, and an incoming stream waits until its connection has
 * passed the handshake (rule T1).
 */
import { hash } from 'node:crypto';
import {
  type GossipSub,
  type GossipSubComponents,
  type GossipsubMessage,
  gossipsub,
  TopicValidatorResult,
} from '@chainsafe/libp2p-gossipsub';
import {
  type Connection,
  type Stream,
  type StreamHandler,
  serviceCapabilities,
  type Topology,
} from '@libp2p/interface';
import { MAX_FRAME_BYTES } from './frame-stream.ts';
import type { MeshLink } from './links.ts';

// gossipsub documents this method with the option `asyncValidation`, but its type lacks it.
declare module '@chainsafe/libp2p-gossipsub' {
  interface GossipSub {
    reportMessageValidationResult(msgId: string, from: string, result: TopicValidatorResult): void;
  }
}

export const FLOOD_TOPIC = 'shoal/1';

/** Largest flooded message. gossipsub's own envelope must fit into its limit too. */
const MAX_FLOOD_BYTES = MAX_FRAME_BYTES - 1024;

/** A neighbour's stream is closed when this much is unread, so that the backlog does not fill our memory. */
const MAX_BACKLOG_BYTES = 16 * 1024 * 1024;
const OPEN_STREAM_MS = 10_000;
/**
 * Failed checks in a row (one a second) before a link's flood is set up again, and before the link is closed.
 */
const LOOKS_BEFORE_REBUILD = 3;
const LOOKS_BEFORE_CLOSING = 15;

export interface FloodPubsub {
  readonly service: (components: GossipSubComponents) => GossipSub;
  readonly streams: Map<MeshLink, GossipStreams>;
  readonly attached: Set<MeshLink>;
  readonly admit: (connection: Connection) => Promise<MeshLink>;
  pubsub?: GossipSub;
  topology?: Topology;
}

interface GossipStreams {
  outbound?: Promise<Stream>;
  /** `outbound` once it is open */
  writing?: Stream;
  readonly inbound: Set<Stream>;
  /** checks in a row in which the flood did not work */
  missed: number;
}

/** `admit` resolves once the connection has passed the handshake. */
export function createFloodPubsub(admit: (connection: Connection) => Promise<MeshLink>): FloodPubsub {
  const gossip: FloodPubsub = {
    service: (components) => {
      const pubsub = gossipsub(OPTIONS)({
        ...parts(components),
        registrar: guarded(gossip, components.registrar),
      });
      gossip.pubsub = pubsub;
      return pubsub;
    },
    streams: new Map(),
    attached: new Set(),
    admit,
  };
  return gossip;
}

/** Replaces libp2p's identify service, which gossipsub requires. Here our own handshake introduces peers. */
export const identifyServiceStub = (): object => ({ [serviceCapabilities]: ['@libp2p/identify'] });

/**
 * Starts the flood. `isTaken` decides once for each new message; false: the message is neither reported nor
 * relayed.
 */
export function startFlood(
  gossip: FloodPubsub,
  isTaken: (peerId: string, bytes: number) => boolean,
  onFlood: (peerId: string, bytes: Uint8Array) => void,
): void {
  const { pubsub } = gossip;
  if (!pubsub) throw new Error('gossipsub was not built');
  pubsub.addEventListener('gossipsub:message', (event: CustomEvent<GossipsubMessage>) => {
    const { propagationSource, msgId, msg } = event.detail;
    const from = propagationSource.toString();
    // Relay once all sockets are read. gossipsub then skips each neighbour whose own copy was waiting there.
    setImmediate(() => pubsub.reportMessageValidationResult(msgId, from, TopicValidatorResult.Accept));
    onFlood(from, msg.data);
  });
  pubsub.topicValidators.set(FLOOD_TOPIC, (peer, { data }) =>
    isTaken(peer.toString(), data.length) ? TopicValidatorResult.Accept : TopicValidatorResult.Ignore,
  );
  pubsub.subscribe(FLOOD_TOPIC);
}

export async function publishFlood(gossip: FloodPubsub, bytes: Uint8Array): Promise<void> {
  if (bytes.length > MAX_FLOOD_BYTES)
    throw new Error(`flood of ${bytes.length} bytes is over ${MAX_FLOOD_BYTES}`);
  await gossip.pubsub?.publish(FLOOD_TOPIC, bytes);
}

/**
 * Lets the flood use this link. The peer becomes a direct peer, which gets every message and is never pruned.
 */
export function addFloodLink(gossip: FloodPubsub, link: MeshLink): void {
  gossip.attached.add(link);
  directPeers(gossip)?.add(peerOf(link));
  introduce(gossip, link);
}

/** Takes the link out of the flood. Its connection stays open. */
export function removeFloodLink(gossip: FloodPubsub, link: MeshLink): void {
  gossip.attached.delete(link);
  directPeers(gossip)?.delete(peerOf(link));
  dismiss(gossip, link);
}

/** True if the peer counts this host among its neighbours, even if this host does not count the peer. */
export const hasInboundGossip = (gossip: FloodPubsub, link: MeshLink): boolean =>
  (gossip.streams.get(link)?.inbound.size ?? 0) > 0;

/**
 * Repairs the flood; call it once a second. gossipsub does not replace a lost stream of an open connection.
 */
export function repairFloodStreams(gossip: FloodPubsub): void {
  const subscribed = new Set(gossip.pubsub?.getSubscribers(FLOOD_TOPIC).map((peer) => peer.toString()));
  for (const link of gossip.attached) {
    const streams = streamsOf(gossip, link);
    // gossipsub closes its stream when it has lost the peer's stream. Abort that half-closed stream, which is
    // of no use.
    if (streams.writing && streams.writing.writeStatus !== 'writable')
      streams.writing.abort(new Error('half closed'));
    const up = streams.outbound !== undefined && streams.inbound.size > 0 && subscribed.has(peerOf(link));
    streams.missed = up ? 0 : streams.missed + 1;
    if (up) continue;
    const { missed } = streams;
    if (missed >= LOOKS_BEFORE_CLOSING) {
      link.connection.abort(new Error('the flood does not get through'));
      continue;
    }
    if (missed % LOOKS_BEFORE_REBUILD === 0) {
      dismiss(gossip, link);
      streamsOf(gossip, link).missed = missed;
    }
    introduce(gossip, link);
  }
}

const peerOf = (link: MeshLink): string => link.connection.remotePeer.toString();

/** Returns gossipsub's set of direct peers, which its type does not show. */
function directPeers(gossip: FloodPubsub): Set<unknown> | undefined {
  const { pubsub } = gossip;
  return pubsub && 'direct' in pubsub && pubsub.direct instanceof Set ? pubsub.direct : undefined;
}

function streamsOf(gossip: FloodPubsub, link: MeshLink): GossipStreams {
  return gossip.streams.getOrInsertComputed(link, () => ({ inbound: new Set(), missed: 0 }));
}

function introduce(gossip: FloodPubsub, link: MeshLink): void {
  const opening = openOutbound(gossip, link);
  const tell = (stream: Stream): void => {
    const wanted = gossip.attached.has(link) && gossip.streams.get(link)?.outbound === opening;
    if (wanted) gossip.topology?.onConnect?.(link.connection.remotePeer, carrying(link.connection, stream));
  };
  // Ignore a failure: the connection is gone or the peer is slow, and repairFloodStreams() tries again.
  opening.then(tell, () => {});
}

function dismiss(gossip: FloodPubsub, link: MeshLink): void {
  const streams = gossip.streams.get(link);
  gossip.streams.delete(link);
  const why = new Error('no neighbours any more');
  for (const stream of streams?.inbound ?? []) stream.abort(why);
  streams?.outbound?.then((stream) => stream.abort(why)).catch(() => {});
  gossip.topology?.onDisconnect?.(link.connection.remotePeer);
}

/**
 * Opens the stream to a peer. gossipsub would open the streams of all peers in turn, so a frozen neighbour
 * would block the other neighbours.
 */
function openOutbound(gossip: FloodPubsub, link: MeshLink): Promise<Stream> {
  const streams = streamsOf(gossip, link);
  if (streams.outbound) return streams.outbound;
  const protocols = gossip.pubsub?.protocols ?? [];
  const opening = link.connection.newStream(protocols, { signal: AbortSignal.timeout(OPEN_STREAM_MS) });
  streams.outbound = opening;
  const forget = (): void => {
    if (streams.outbound !== opening) return;
    delete streams.outbound;
    delete streams.writing;
  };
  const keep = (stream: Stream): void => {
    streams.writing = stream;
    stream.addEventListener('close', forget);
  };
  opening.then(keep, forget);
  return opening;
}

/** Wraps the connection for gossipsub, so that `newStream` returns the stream that is already open. */
function carrying(connection: Connection, stream: Stream): Connection {
  const view: Connection = Object.create(connection, { newStream: { value: () => Promise.resolve(stream) } });
  return view;
}

async function receive(
  gossip: FloodPubsub,
  stream: Stream,
  connection: Connection,
  handler: StreamHandler,
): Promise<void> {
  try {
    const link = await gossip.admit(connection);
    const { inbound } = streamsOf(gossip, link);
    inbound.add(stream);
    stream.addEventListener('close', () => inbound.delete(stream));
    stream.addEventListener('remoteCloseWrite', () => inbound.delete(stream));
    await handler(stream, carrying(connection, await openOutbound(gossip, link)));
  } catch (error) {
    stream.abort(error instanceof Error ? error : new Error(String(error)));
  }
}

type Registrar = GossipSubComponents['registrar'];

function guarded(gossip: FloodPubsub, registrar: Registrar): Registrar {
  return {
    handle: (protocol, handler, options) =>
      registrar.handle(
        protocol,
        (stream, connection) => receive(gossip, stream, connection, handler),
        options,
      ),
    unhandle: (protocol, options) => registrar.unhandle(protocol, options),
    register: (protocol, topology) => {
      gossip.topology = topology;
      return Promise.resolve(protocol);
    },
    unregister: () => {},
    getTopologies: () => [],
    getProtocols: () => registrar.getProtocols(),
    getHandler: (protocol) => registrar.getHandler(protocol),
    use: registrar.use.bind(registrar),
    unuse: registrar.unuse.bind(registrar),
    getMiddleware: (protocol) => registrar.getMiddleware(protocol),
  };
}

/** Copies the components one by one: libp2p's object is a proxy that throws on unknown names. */
const parts = (components: GossipSubComponents): Omit<GossipSubComponents, 'registrar'> => ({
  privateKey: components.privateKey,
  peerId: components.peerId,
  peerStore: components.peerStore,
  connectionManager: components.connectionManager,
  logger: components.logger,
});

/**
 * Makes the message id from a hash of the data. With an id from origin and counter, a member could suppress
 * another member's message.
 */
const digest = (data: Uint8Array | undefined): Buffer =>
  hash('sha256', data ?? new Uint8Array(0), 'buffer').subarray(0, 16);

const OPTIONS: Parameters<typeof gossipsub>[0] = {
  // Rows carry their origin's signature. A second signature for each message and hop would add nothing.
  globalSignaturePolicy: 'StrictNoSign',
  msgIdFn: (message) => digest(message.data),
  fastMsgIdFn: (message) => digest(message.data).toString('latin1'),
  // `startFlood` says when a message is relayed.
  asyncValidation: true,
  allowedTopics: [FLOOD_TOPIC],
  allowPublishToZeroTopicPeers: true,
  ignoreDuplicatePublishError: true,
  // Encode a message once for all neighbours.
  batchPublish: true,
  fallbackToFloodsub: false,
  floodPublish: false,
  doPX: false,
  tagMeshPeers: false,
  // Direct peers carry the flood, so no mesh is built. D is 1, since gossipsub reads 0 as "all" when it
  // publishes.
  D: 1,
  Dlo: 0,
  Dhi: 1,
  Dscore: 0,
  Dout: 0,
  // gossipsub's heartbeat has no mesh to maintain here. It only expires cached messages, after two beats.
  heartbeatInterval: 2_000,
  mcacheLength: 2,
  mcacheGossip: 2,
  pruneBackoff: 10_000,
  // Our own dialler keeps the links. gossipsub has no addresses to dial.
  directConnectTicks: Number.MAX_SAFE_INTEGER,
  // Scoring must not silence members: many may share an address (tests, NAT), and rows are checked when they
  // are merged. So scores need not decay each second either.
  scoreParams: { IPColocationFactorWeight: 0, behaviourPenaltyWeight: 0, decayInterval: 60_000 },
  maxInboundDataLength: MAX_FRAME_BYTES,
  maxOutboundBufferSize: MAX_BACKLOG_BYTES,
};
