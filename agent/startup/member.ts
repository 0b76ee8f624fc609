/** Starts the agent as a member of a mesh: the loop with all its drivers. The core decides. */

import { addressIn } from '../../protocol/addresses/range.ts';
import { defaultConfig } from '../../protocol/config.ts';
import { decodeMessage } from '../../protocol/gossip/validate.ts';
import type { Event } from '../../protocol/input.ts';
import type { HostCrypto } from '../../protocol/trust/sealing.ts';
import { type CallContext, serveCall } from '../api/calls.ts';
import { ownEnded } from '../calls/ended.ts';
import { restartHere } from '../calls/restart.ts';
import { removeVolumeHere } from '../calls/volumes.ts';
import { openCompose } from '../compose/open.ts';
import { resumeReplacements } from '../compose/replace.ts';
import { keepNamesOpen, openDns, resolverOfContainers, subnetFollower } from '../dns/local.ts';
import type { Dns } from '../dns/server.ts';
import { withDrain } from '../domains/drain.ts';
import { type Domains, openDomains } from '../domains/open.ts';
import { actFor } from '../duties/acts.ts';
import { type Connection, connectDocker } from '../engine/docker/connection.ts';
import type { Count } from '../engine/docker/pull.ts';
import { type Engine, localDocker, openEngine } from '../engine/engine.ts';
import { loginsFrom, placesOf } from '../files/from-core.ts';
import { withFiles } from '../files/with-files.ts';
import { type Heartbeat, startHeartbeat } from '../heartbeat/index.ts';
import { measurer } from '../history/measure.ts';
import { openHistory } from '../history/open.ts';
import { fetchImage } from '../images/fetch.ts';
import { type Images, openImages } from '../images/open.ts';
import { withTransfers } from '../images/transfers.ts';
import { withMesh } from '../images/with-mesh.ts';
import { type Advertised, openAdvertised } from '../joining/advertised.ts';
import { openGate } from '../joining/let-in.ts';
import { openEventRing } from '../loop/events.ts';
import { createInbox } from '../loop/inbox.ts';
import { createLoop, type Drivers, type Loop } from '../loop/loop.ts';
import { retirable } from '../loop/retire.ts';
import { type Held, openStore } from '../loop/store.ts';
import { traced } from '../loop/trace.ts';
import type { Member } from '../member.ts';
import { keepVisitingRemoved, standingOf } from '../mesh/gate.ts';
import { createMesh, type Mesh } from '../mesh/mesh.ts';
import { type Multicast, openMulticast } from '../mesh/multicast.ts';
import { createSeeds } from '../mesh/seeds.ts';
import { removeMirror } from '../mirror/copies.ts';
import { openPartialMoves } from '../moves/partial-moves.ts';
import { targetOf } from '../network/checkup.ts';
import { openFirewallCheck } from '../network/firewall-check.ts';
import type { Network } from '../network/network.ts';
import { openFlatNetwork } from '../network/open.ts';
import { watchRuleChanges } from '../network/rule-changes.ts';
import { openOperations } from '../operations/registry.ts';
import type { Settings } from '../settings.ts';
import { openStandby } from '../standby/open.ts';
import { countStart } from '../system/boot.ts';
import { checkListen } from '../system/listen.ts';
import type { Log } from '../system/log.ts';
import { keepMemorySmall } from '../system/memory.ts';
import { everySeconds } from '../system/periodic.ts';
import type { Identity } from '../trust/keys.ts';
import { createNodeCrypto } from '../trust/node-crypto.ts';
import { createSealing } from '../trust/sealing.ts';
import { withArrivals } from '../volume-data/arrivals.ts';
import { noteArrival } from '../volume-data/decide.ts';
import { removeLeftSnapshots } from '../volume-data/snapshot.ts';
import { configOf, restoredOf } from './core-start.ts';
import { createDrivers } from './drivers.ts';
import { measureLoad } from './measure-load.ts';

const SUBNETS_EVERY_S = 10;
/**
 * All heartbeats carry this epoch, and only the count of starts orders them: the store's epoch may fall back when the
 * store is lost twice.
 */
const HEARTBEAT_EPOCH = 0;

/** All that the parts of a member are made from. */
interface Parts {
  settings: Settings;
  identity: Identity;
  crypto: HostCrypto;
  address: Advertised;
  log: Log;
  /** input of the loop; dropped until the loop runs, as nothing has asked for it yet */
  inbox: {
    post(event: Event): void;
    read: Loop['read'] | null;
    command: Loop['command'] | null;
    turned(): void;
    /** gets an image from another host */
    fetchImage: ((image: string, count: Count) => Promise<void>) | null;
  };
  /** null until all parts run */
  member?: Member;
  /** false while this host joins */
  isWorking: boolean;
  /** ends the membership (rules V6, T2) */
  quit: Drivers['quit'];
  /** run in reverse order */
  closers: (() => Promise<void>)[];
}

/** Starts all parts. If one cannot start, closes those that are open and throws. */
export async function startMember(
  settings: Settings,
  identity: Identity,
  log: Log,
  quit: Drivers['quit'],
): Promise<Member> {
  const crypto = { ...createNodeCrypto(identity.signing.seed), ...createSealing(identity.sealing.seed) };
  const inbox: Parts['inbox'] = {
    post: () => undefined,
    read: null,
    command: null,
    turned: () => undefined,
    fetchImage: null,
  };
  const address = openAdvertised(settings, log, (now) => inbox.post({ kind: 'address', address: now }));
  const parts: Parts = {
    settings: {
      ...settings,
      get advertise() {
        return address.now();
      },
    },
    address,
    identity,
    crypto,
    log,
    inbox,
    quit,
    closers: [],
    isWorking: false,
  };
  try {
    parts.member = await assemble(parts);
    return parts.member;
  } catch (error) {
    for (const close of parts.closers.reverse()) await close().catch(() => undefined);
    throw error;
  }
}

async function assemble(parts: Parts): Promise<Member> {
  const { settings, identity, crypto, log, quit, closers } = parts;
  await checkListen(settings.listen);
  const store = await openStore(settings.dataDir, log);
  closers.push(() => store.close());
  const held = await store.held();
  const dns = await openDns(settings, identity, log);
  closers.push(() => dns.close());
  const docker = connectOwnDocker(parts);
  const { engine, images } = openEngineAndImages(parts, docker);
  const { network, firewall, config } = await openNetworks(parts, dns, held);
  const events = openEventRing(settings.dataDir, log);
  closers.push(() => events.close());
  const mesh = openMesh(parts, { engine, images, events, network, firewall, domains: () => domains });
  const multicast = openOwnMulticast(parts);
  closers.push(() => multicast.close());
  const seeds = createSeeds(
    settings.seeds,
    ({ address, port }) => mesh.dial(address, port),
    (line) => log('info', line),
  );
  const beats = await openHeartbeat(parts);
  closers.push(() => beats.close());
  const drivers = createDrivers({
    store,
    mesh,
    multicast,
    seeds,
    engine,
    dns,
    beats,
    events,
    network,
    log,
    duty: actFor(() => parts.member),
    quit,
    turned: () => parts.inbox.turned(),
    dataDir: settings.dataDir,
  });
  const loop = createLoop(
    { ...configOf(settings, dns), network: config },
    restoredOf(settings, identity, crypto, held),
    crypto,
    settings.logLevel === 'debug' ? traced(drivers, log) : drivers,
  );
  parts.inbox.post = loop.post;
  parts.inbox.read = loop.read;
  parts.inbox.command = loop.command;
  parts.inbox.fetchImage = (image, count) => fetchImage({ mesh, loop, engine, images }, image, count);
  closers.push(() => mesh.close());
  const domains: Domains = openDomains({ loop, mesh, identity, images }, docker, settings.dataDir, log);
  closers.push(async () => domains.close());
  const stopTrimming = await keepMemorySmall();
  closers.push(async () => stopTrimming());
  await mesh.start();
  loop.post({ kind: 'start' });
  return memberOf(parts, { loop, mesh, engine, images, dns, events, network, firewall, domains, identity });
}

/** Opens the overlay network, and the check whether the host's firewall lets containers use it. */
async function openNetworks({ settings, identity, log, inbox, closers }: Parts, dns: Dns, held: Held) {
  const changes = watchRuleChanges();
  closers.push(async () => changes.close());
  const flat = await openFlatNetwork({
    sealingSeed: identity.sealing.seed,
    settings,
    changes,
    log,
    hadOne: held.rows.some(({ kind, origin }) => kind === 'lease' && origin === identity.host),
    report: (up, failure) => {
      // Containers of other hosts ask this address while their own agent is away.
      if (up) dns.listenAt(addressIn(up.block, 1));
      inbox.post({ kind: 'network', up, failure });
      // The containers' network has changed, so check the firewall again.
      void firewall.look();
    },
  });
  if (flat) closers.push(() => flat.network.close());
  if (!flat?.config) closers.push(keepNamesOpen(dns));
  const network = flat?.network ?? null;
  const firewall = openFirewallCheck({
    settings,
    resolver: resolverOfContainers(dns),
    network,
    changes,
    log,
  });
  closers.push(() => firewall.close());
  return { network, firewall, config: flat?.config ?? null };
}

function memberOf(
  parts: Parts,
  running: Omit<
    Member,
    'address' | 'compose' | 'history' | 'operations' | 'partialMoves' | 'standby' | 'work' | 'close'
  >,
): Member {
  const { settings, address, closers, log } = parts;
  const { loop, engine, dns, network, events } = running;
  const compose = openCompose(settings, log);
  const history = openHistory({ dataDir: settings.dataDir, measure: measurer(engine, loop), events, log });
  const stops = [measureLoad(engine, loop, settings), history.close, keepVisitingRemoved(running.mesh, loop)];
  const partialMoves = openPartialMoves(`${settings.dataDir}/moves.json`, running.identity.host, (volume) =>
    removeMirror(running, volume, 'move'),
  );
  stops.push(partialMoves.close);
  const member: Member = {
    ...running,
    address,
    compose,
    history,
    operations: openOperations(log),
    standby: openStandby(settings.dataDir, log),
    partialMoves,
    work: () => {
      parts.isWorking = true;
      stops.push(runEngine(engine, loop, dns, network), address.follow(loop));
      resumeReplacements(member);
      void removeLeftSnapshots(engine);
    },
    close: async () => {
      member.operations.close();
      member.standby.close();
      compose.close();
      for (const stop of stops) stop();
      loop.stop();
      for (const close of closers.reverse()) {
        await close().catch((error) => log('warn', `closing: ${String(error)}`));
      }
    },
  };
  return member;
}

/** Null if the engine is no Docker on this machine. */
function connectOwnDocker({ settings, closers }: Parts): Connection | null {
  const target = localDocker(settings.engine);
  const docker = target && connectDocker(target);
  closers.push(async () => docker?.close());
  return docker;
}

function openEngineAndImages(parts: Parts, docker: Connection | null): Pick<Member, 'engine' | 'images'> {
  const { settings, identity, inbox, log, closers } = parts;
  const images = withTransfers(openImages(settings, inbox, log));
  closers.push(async () => images.close());
  const withImages = withMesh(
    withDrain(openOwnEngine(parts, images), docker, inbox),
    images,
    async (image, count) => {
      if (!inbox.fetchImage) throw new Error('the agent is still starting');
      await inbox.fetchImage(image, count);
    },
  );
  const inner = retirable(withFiles(withImages, placesOf(settings, identity.host, inbox)));
  const engine = withArrivals(inner, `${settings.dataDir}/arrivals.json`, (volume) =>
    noteArrival(inbox, volume),
  );
  closers.push(() => engine.close());
  return { engine, images };
}

function openOwnEngine({ settings, identity, inbox, log }: Parts, images: Images): Engine {
  const owner = { mesh: () => identity.mesh, host: identity.host };
  const options = {
    processDir: `${settings.dataDir}/containers`,
    pausedFile: `${settings.dataDir}/paused.json`,
    agentSocket: settings.socket,
    logins: loginsFrom(inbox),
    watchArrival: images.watch,
    log: (line: string) => log('info', line),
  };
  return openEngine(settings.engine, owner, options);
}

function openMesh(
  parts: Parts,
  sources: Pick<CallContext, 'engine' | 'images' | 'events' | 'network' | 'firewall' | 'domains'>,
): Mesh {
  const { settings, identity, crypto, log, inbox } = parts;
  const isOperator = (host: string): boolean =>
    inbox.read?.((state) => state.gossip.members.get(host)?.role === 'operator') ?? false;
  const context: CallContext = {
    ...sources,
    isOperator,
    member: () => parts.member,
    endedOf: async (service, signal) =>
      parts.isWorking && inbox.read ? ownEnded(inbox.read, service, signal) : [],
    targetOf: (host, echoPort) => inbox.read?.((state) => targetOf(state, host, echoPort)) ?? null,
    restart: (slot) => restartHere(inbox.command, slot),
    removeVolume: (volume) => removeVolumeHere(sources.engine, inbox.command, volume),
    log,
  };
  const limits = defaultConfig().tunables;
  const incoming = createInbox((from, bytes) => {
    const decoded = decodeMessage(bytes, limits);
    if ('message' in decoded) return inbox.post({ kind: 'message', from, message: decoded.message });
    const reason = 'error' in decoded ? decoded.error : decoded.ignored;
    log('debug', 'dropped a message that cannot be read', { from, reason });
  });
  inbox.turned = incoming.turned;
  const mesh = createMesh({
    identity: { host: identity.host, signing: identity.signing },
    mesh: identity.mesh,
    chain: identity.chain,
    crypto,
    listen: settings.listen,
    gate: openGate(settings.dataDir, identity.host, inbox, log),
    standing: (chain) => inbox.read?.((state) => standingOf(state, chain)) ?? 'void',
    events: {
      peerUp: (host, { address, port, inbound }) => {
        inbox.post({ kind: 'peerUp', host, address, ...(!inbound && { port }) });
      },
      peerDown: (host) => inbox.post({ kind: 'peerDown', host }),
      frame: incoming.post,
      flood: incoming.offer,
      call: (from, stream) => void serveCall(context, from, stream),
    },
    log: (line) => log('info', line),
  });
  return mesh;
}

/** A joining host ignores announcements. Otherwise hosts that join at once would all dial each other. */
const openOwnMulticast = (parts: Parts): Multicast =>
  openMulticast(
    parts.address.forMulticast,
    (said, address) => parts.isWorking && parts.inbox.post({ kind: 'announced', said, address }),
    (line) => parts.log('info', line),
  );

function openHeartbeat({ settings, identity, log, inbox }: Parts): Promise<Heartbeat> {
  const starts = countStart(settings.dataDir, Date.now());
  return startHeartbeat({
    listen: settings.listen,
    identity: { mesh: identity.mesh, self: identity.host, epoch: HEARTBEAT_EPOCH, starts },
    dhPrivateKey: identity.sealing.seed,
    report: (report) => inbox.post({ kind: 'heartbeat', report }),
    warn: (line) => log('warn', line),
  });
}

/** Passes the engine's events to the loop, until the returned function is called. */
function runEngine(engine: Engine, loop: Loop, dns: Dns, network: Network | null): () => void {
  const followSubnets = subnetFollower(dns);
  engine.start((event) => {
    // The first container creates its bridge and may ask for names at once.
    if (event.event === 'started') followSubnets(event.container.address);
    // A starting engine rewrites the firewall.
    if (event.event === 'up') network?.look();
    loop.post({ kind: 'engine', event });
  });
  return everySeconds(SUBNETS_EVERY_S, () => followSubnets());
}
