/** Starts the agent as a member of a mesh: the loop with all its drivers. The core decides. */

import type { AgentStartValues } from '../../protocol/agent.ts';
import { addressInBlock } from '../../protocol/base/addresses/range.ts';
import { defaultCoreConfig } from '../../protocol/base/config.ts';
import type { SocketAddress } from '../../protocol/base/identity.ts';
import { decodeMessage } from '../../protocol/gossip/validate.ts';
import type { AgentStart } from '../../protocol/views/events/start.ts';
import type { Identity } from '../base/keys/keys.ts';
import { createNodeCrypto } from '../base/keys/node-crypto.ts';
import { createSealing } from '../base/keys/sealing.ts';
import type { Settings } from '../base/settings.ts';
import { incrementStartCount } from '../base/system/boot.ts';
import { openAgentRunRecord } from '../base/system/last-run.ts';
import { assertCanListen } from '../base/system/listen.ts';
import type { Log } from '../base/system/log.ts';
import { startMemoryTrimming } from '../base/system/memory.ts';
import { ownEndedContainers } from '../between/calls/ended.ts';
import { openOperationRegistry } from '../between/operations/registry.ts';
import { openVolumeWorkState, resumeVolumeWork } from '../data/open.ts';
import { watchForMissingVolumes } from '../data/volumes/watch-stopped.ts';
import { containerDnsAddress, keepDnsFirewallOpen, openDns } from '../drivers/dns/local.ts';
import type { Dns } from '../drivers/dns/server.ts';
import { connectDocker } from '../drivers/engine/docker/connection.ts';
import { readEngineUrl } from '../drivers/engine/url.ts';
import { watchProjectPaths } from '../drivers/files/watch-paths.ts';
import { type HeartbeatThread, startHeartbeatThread } from '../drivers/heartbeat/index.ts';
import { createMeshTransport, type MeshTransport } from '../drivers/mesh/mesh.ts';
import { type DiscoverySocket, openDiscoverySocket } from '../drivers/mesh/multicast.ts';
import { createSeedDialler } from '../drivers/mesh/seeds.ts';
import { isMemberAliveAt, keepDiallingRemovedHosts, membershipOfChain } from '../drivers/mesh/standing.ts';
import { checkupPeerOf } from '../drivers/network/checkup.ts';
import { openFirewallCheck } from '../drivers/network/firewall-check.ts';
import { openOverlayNetwork } from '../drivers/network/open.ts';
import { monitorFirewall } from '../drivers/network/rule-changes.ts';
import { type DomainsRuntime, openDomainsRuntime } from '../features/domains/open.ts';
import { createUsageMeter } from '../features/history/measure.ts';
import { openUsageHistory } from '../features/history/open.ts';
import { fetchImageFromMesh } from '../features/images/fetch.ts';
import { openAdvertisedAddress } from '../features/joining/advertised.ts';
import { watchOwnReachability } from '../features/joining/call-back.ts';
import { openAdmissionPolicy } from '../features/joining/let-in.ts';
import { openSshAccount } from '../features/users/account.ts';
import { replicateAuditLog } from '../features/users/audit.ts';
import { openEventRing } from '../loop/events.ts';
import { createInbox } from '../loop/inbox.ts';
import { createLoop, type Drivers } from '../loop/loop.ts';
import { openRowStore, type StoredRows } from '../loop/store.ts';
import { withTracing } from '../loop/trace.ts';
import { type CallHandlerContext, serveCall } from '../serve/api/calls.ts';
import { createDutyDriver } from '../serve/duties.ts';
import { coreConfigOf, coreStartState } from './core-start.ts';
import { createDrivers } from './drivers.ts';
import { connectOwnDocker, forwardEngineEvents, openEngineAndImages } from './engine.ts';
import { startLoadReports } from './measure-load.ts';
import type { RunningMember, StartupContext } from './parts.ts';

/**
 * All heartbeats carry this epoch, and only the count of starts orders them: the store's epoch may fall back
 * when the store is lost twice.
 */
const HEARTBEAT_EPOCH = 0;

/** Starts all parts. If one cannot start, closes those that are open and throws. */
export async function startMember(
  settings: Settings,
  identity: Identity,
  log: Log,
  quit: Drivers['quit'],
): Promise<RunningMember> {
  const crypto = { ...createNodeCrypto(identity.signing.seed), ...createSealing(identity.sealing.seed) };
  const inbox: StartupContext['inbox'] = {
    post: () => undefined,
    read: null,
    command: null,
    turned: () => undefined,
    fetchImage: null,
  };
  const address = openAdvertisedAddress(settings, log, (news) => inbox.post(news));
  const parts: StartupContext = {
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
    seedAddresses: new Set(),
  };
  try {
    parts.member = await assemble(parts);
    return parts.member;
  } catch (error) {
    for (const close of parts.closers.reverse()) await close().catch(() => undefined);
    throw error;
  }
}

async function assemble(parts: StartupContext): Promise<RunningMember> {
  const { settings, identity, crypto, log, quit, closers } = parts;
  await assertCanListen(settings.listen);
  const store = await openRowStore(settings.dataDir, log);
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
  const seeds = createSeedDialler(
    settings.seeds,
    ({ address, port }) => {
      parts.seedAddresses.add(`${address}:${port}`);
      return mesh.dial(address, port);
    },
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
    duty: createDutyDriver(() => parts.member),
    quit,
    turned: () => parts.inbox.turned(),
    dataDir: settings.dataDir,
  });
  const restored = coreStartState(settings, identity, crypto, held);
  const loop = createLoop(
    { ...coreConfigOf(settings, dns), network: config },
    { ...restored, usage: { ...(await engine.usage()), disks: [] } },
    crypto,
    settings.logLevel === 'debug' ? withTracing(drivers, log) : drivers,
  );
  parts.inbox.post = loop.post;
  parts.inbox.read = loop.read;
  parts.inbox.command = loop.command;
  parts.inbox.fetchImage = (image, count) => fetchImageFromMesh({ mesh, loop, engine, images }, image, count);
  closers.push(() => mesh.close());
  const domains: DomainsRuntime = openDomainsRuntime({ loop, mesh, identity, images }, docker, settings, log);
  closers.push(async () => domains.close());
  const stopTrimming = await startMemoryTrimming();
  closers.push(async () => stopTrimming());
  await mesh.start();
  loop.post({ kind: 'start', why: whyStarted(parts, restored) });
  return memberOf(parts, { loop, mesh, engine, images, dns, events, network, firewall, domains, identity });
}

function whyStarted(
  { settings, closers }: StartupContext,
  { facts: { boot, version }, rows }: AgentStartValues,
): AgentStart | undefined {
  const run = openAgentRunRecord(settings.dataDir, { boot, version });
  closers.push(async () => run.end());
  // Versions before 0.4 keep no note of their runs.
  return rows.length === 0 ? run.start : (run.start ?? { cause: 'upgrade' });
}

/** Opens the overlay network, and the check whether the host's firewall lets containers use it. */
async function openNetworks(
  { settings, identity, log, inbox, closers }: StartupContext,
  dns: Dns,
  held: StoredRows,
) {
  const changes = monitorFirewall();
  closers.push(async () => changes.close());
  const flat = await openOverlayNetwork({
    sealingSeed: identity.sealing.seed,
    settings,
    changes,
    log,
    hadOne: held.rows.some(({ kind, origin }) => kind === 'lease' && origin === identity.host),
    report: (up, failure) => {
      // Containers of other hosts ask this address while their own agent is away.
      if (up) dns.listenAt(addressInBlock(up.block, 1));
      inbox.post({ kind: 'network', up, failure });
      // The containers' network has changed, so check the firewall again.
      void firewall.look();
    },
  });
  if (flat) closers.push(() => flat.network.close());
  if (!flat?.config) closers.push(keepDnsFirewallOpen(dns));
  const network = flat?.network ?? null;
  const firewall = openFirewallCheck({
    settings,
    resolver: containerDnsAddress(dns),
    network,
    changes,
    log,
  });
  closers.push(() => firewall.close());
  return { network, firewall, config: flat?.config ?? null };
}

function memberOf(
  parts: StartupContext,
  running: Pick<
    RunningMember,
    'loop' | 'mesh' | 'engine' | 'images' | 'dns' | 'events' | 'network' | 'firewall' | 'domains' | 'identity'
  >,
): RunningMember {
  const { settings, address, closers, log } = parts;
  const { loop, engine, dns, network, events } = running;
  const url = readEngineUrl(settings.engine);
  const docker = url.kind === 'docker' ? connectDocker(url.target) : null;
  const closing = new AbortController();
  const shared = { ...running, address, docker, log, closing: closing.signal };
  const history = openUsageHistory({
    dataDir: settings.dataDir,
    measure: createUsageMeter(engine, loop, running.domains.requests),
    events,
    log,
  });
  const account = openSshAccount(running, settings.usersDir);
  const stops = [
    account.close,
    replicateAuditLog(running, log),
    startLoadReports(engine, loop, settings),
    history.close,
    watchForMissingVolumes(engine, loop),
    watchProjectPaths(loop),
    keepDiallingRemovedHosts(running.mesh, loop.read),
  ];
  const member: RunningMember = {
    ...shared,
    ...openVolumeWorkState(shared, settings.dataDir),
    history,
    account,
    operations: openOperationRegistry(log),
    work: () => {
      parts.isWorking = true;
      stops.push(
        forwardEngineEvents(engine, loop, dns, network),
        address.follow(loop),
        watchOwnReachability(member),
      );
      resumeVolumeWork(member);
    },
    close: async () => {
      member.operations.close();
      closing.abort(new Error('the agent is shutting down'));
      docker?.close();
      for (const stop of stops) stop();
      loop.stop();
      for (const close of closers.reverse()) {
        await close().catch((error) => log('warn', `closing: ${String(error)}`));
      }
    },
  };
  return member;
}

function openMesh(
  parts: StartupContext,
  sources: Pick<CallHandlerContext, 'engine' | 'images' | 'events' | 'network' | 'firewall' | 'domains'>,
): MeshTransport {
  const { settings, identity, crypto, log, inbox } = parts;
  const isOperator = (host: string): boolean =>
    inbox.read?.((state) => state.gossip.members.get(host)?.role === 'operator') ?? false;
  const context: CallHandlerContext = {
    ...sources,
    isOperator,
    member: () => parts.member,
    endedOf: async (service, signal) =>
      parts.isWorking && inbox.read ? ownEndedContainers(inbox.read, service, signal) : [],
    targetOf: (host, echoPort) => inbox.read?.((state) => checkupPeerOf(state, host, echoPort)) ?? null,
    log,
  };
  const limits = defaultCoreConfig().tunables;
  const incoming = createInbox((from, bytes) => {
    const decoded = decodeMessage(bytes, limits);
    if ('message' in decoded) return inbox.post({ kind: 'message', from, message: decoded.message });
    const reason = 'error' in decoded ? decoded.error : decoded.ignored;
    log('debug', 'dropped a message that cannot be read', { from, reason });
  });
  inbox.turned = incoming.turned;
  // A joining host dials no announced address.
  const isNamed = ({ address, port }: SocketAddress): boolean =>
    !parts.isWorking || parts.seedAddresses.has(`${address}:${port}`);
  const mesh = createMeshTransport({
    identity: { host: identity.host, signing: identity.signing },
    mesh: identity.mesh,
    chain: identity.chain,
    crypto,
    listen: settings.listen,
    admitter: openAdmissionPolicy(settings.dataDir, identity.host, inbox, log, isNamed),
    standing: (chain) => inbox.read?.((state) => membershipOfChain(state, chain)) ?? 'void',
    lives: (address) => inbox.read?.((state) => isMemberAliveAt(state, address)) ?? false,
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
const openOwnMulticast = (parts: StartupContext): DiscoverySocket =>
  openDiscoverySocket(
    parts.address.forMulticast,
    (said, address) => parts.isWorking && parts.inbox.post({ kind: 'announced', said, address }),
    (line) => parts.log('info', line),
  );

function openHeartbeat(parts: StartupContext): Promise<HeartbeatThread> {
  const { settings, identity, log, inbox } = parts;
  const starts = incrementStartCount(settings.dataDir, Date.now());
  return startHeartbeatThread({
    listen: settings.listen,
    identity: { mesh: identity.mesh, self: identity.host, epoch: HEARTBEAT_EPOCH, starts },
    dhPrivateKey: identity.sealing.seed,
    report: (report) => inbox.post({ kind: 'heartbeat', report }),
    waitedMs: () => parts.member?.loop.waitedMs() ?? 0,
    warn: (line) => log('warn', line),
  });
}
