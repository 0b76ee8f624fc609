/**
 * Derives from leases and verdicts what this host's kernel must know of the overlay network, and sends it
 * when it changes.
 */

import { type IpBlock, ipBlockOf, rangeCidr } from '../../base/addresses/range.ts';
import { ipv4Bytes, parseIpv4 } from '../../base/addresses/subnet.ts';
import type { HostId, SocketAddress } from '../../base/identity.ts';
import { hash32 } from '../../base/random.ts';
import { emit, type State } from '../../base/state.ts';
import { runsOlderRelease } from '../../membership/verdict/level.ts';
import {
  dialAddressOf,
  type HostReachability,
  publicIpOf,
  reachabilityOf,
} from '../../membership/verdict/reachability.ts';
import { hostBody, hostState, knownHosts, membershipView } from '../../membership/verdict/view.ts';
import { blockLeasesOf, blockOfHost, isAddressInHostBlock, leasedBlocks } from '../../model/leases.ts';
import type { LeaseBody } from '../../rows/records/lease.ts';
import { refreshAddressOwners } from './address-owners.ts';
import { type LoopbackBackend, loopbackBackends } from './backends.ts';
import { encryptionBetweenSites, encryptionWith, type PeerEncryption } from './encryption.ts';
import { runningContainersOf } from './ending.ts';
import { guestOverlayEndpoints } from './guests.ts';
import { type IngressPort, ingressPortsToOpen } from './ingress-ports.ts';
import {
  buildMemberSets,
  endpointsAt,
  type LocalNetworkMember,
  type NetworkMembers,
  type OverlayEndpoints,
  serviceOverlayEndpoints,
} from './member-sets.ts';
import { lackingSecondaryResolver } from './spare-resolver.ts';
import { type VipTranslation, vipTranslationsFor } from './translations.ts';

/**
 * The plan for the kernel. It becomes part of commands, so its text is made from numbers and checked keys,
 * and never copied from another host.
 */
export interface OverlayPlan {
  range: string;
  /** the mesh's blocks, which contain no other addresses */
  leased: IpBlock[];
  block: IpBlock;
  /** hardware address of this host's end of the tunnels */
  mac: string;
  peers: OverlayPeer[];
  /** where this host's agent listens; the driver adds it */
  listen?: SocketAddress;
  /** present while this host has encryption turned on */
  isEncrypted?: true;
  /** present if hosts of other sites reach this one only through tunnels that it keeps open */
  isBehindNat?: true;
  circles: NetworkMembers[];
  /** this host's own containers */
  residents: LocalNetworkMember[];
  /** addresses in the member sets whose containers have just left DNS, and may have ended */
  leaving?: string[];
  /** own containers that can ask no other host's resolver, and so wait for this one (rule N13) */
  patient?: string[];
  /** ports that are open on every host; absent until names are known: the kernel then keeps what it has */
  entries?: IngressPort[];
  /** ports of services that the proxy of this host sends requests to */
  backends?: LoopbackBackend[];
  /**
   * containers that may still answer connections to these ports, including those that are finishing their
   * work
   */
  living?: string[];
  /** where the addresses of services lead; absent until names are known, as `entries` */
  translations?: VipTranslation[];
  /** containers of all hosts that may read the metrics of agents; absent: no service asks for that */
  metricsReaders?: string[];
}

export interface OverlayPeer {
  block: IpBlock;
  mac: string;
  /** absent within a site */
  way?: Exclude<HostReachability, 'local'>;
  /** present while the host waits for a handshake that only this one can begin (rule X7) */
  isWaiting?: true;
  /** where the host's agent is dialled; by the way `tunnel` that is inside WireGuard */
  address: string;
  port: number;
  /** changes when the host reboots */
  boot?: number;
  path: LeaseBody['path'];
  /** largest packet that the networks of both hosts carry, inside WireGuard if this host sends through it */
  mtu: number;
  /** absent: the two hosts have no use for WireGuard */
  encryption?: PeerEncryption;
  /** present if containers' packets go straight into WireGuard, without the tunnel (rule X12) */
  isRouted?: true;
}

/** Bytes that WireGuard adds to a packet over IPv4 (rule X4). */
export const WIREGUARD_OVERHEAD_BYTES = 60;
/** The internet carries no larger packets, whatever the networks of two sites do. */
const MAX_MTU_BETWEEN_SITES = 1_500;
/** After its grace period, a container takes this long to be killed and to close its connections. */
const KILL_MS = 2_000;

/** Sends a new plan if anything has changed. `touched`: services whose tasks may have moved. */
export function publishOverlayPlan(state: State, touched: Iterable<string>): void {
  const { network, table } = state;
  if (!state.config.network) return;
  const view = membershipView(state);
  const isMoved = [placeServices(state, touched), hasLeft(state)].includes(true);
  if (!isMoved && network.planned?.view === view && network.planned.changes === table.leaseChanges) return;
  network.planned = { view, changes: table.leaseChanges };
  const plan = networkPlan(state);
  if (!plan) return;
  refreshAddressOwners(state, plan.block);
  const key = JSON.stringify(plan);
  if (key === network.told) return;
  network.told = key;
  emit(state, { kind: 'network', plan });
}

/** Notes where the services' containers are now. True: something has changed. */
function placeServices(state: State, touched: Iterable<string>): boolean {
  const { placed } = state.network;
  let isMoved = false;
  for (const id of touched) {
    const service = state.services.get(id);
    const next = service ? serviceOverlayEndpoints(state, service) : guestOverlayEndpoints(state, id);
    const key = next ? JSON.stringify(next) : '';
    if ((placed.get(id)?.key ?? '') === key) continue;
    isMoved = true;
    noteLeaving(state, id, next);
    if (next) placed.set(id, { ...next, key });
    else placed.delete(id);
  }
  return isMoved;
}

function noteLeaving(state: State, id: string, next: OverlayEndpoints | undefined): void {
  const { leaving, placed, backends } = state.network;
  const before = placed.get(id);
  for (const address of next?.addresses ?? []) leaving.delete(address);
  if (!before) return;
  // A task behind a domain has its grace twice: before its stop signal, and after it (rule E5).
  const stopMs = state.config.tunables.drainMs + before.graceMs * (backends.has(id) ? 2 : 1) + KILL_MS;
  for (const address of before.addresses.filter((one) => !next?.addresses.includes(one))) {
    const endpoints = endpointsAt(before, address);
    if (!isAddressInHostBlock(state, state.self, address)) {
      leaving.set(address, { ...endpoints, service: id, until: state.now + stopMs });
      continue;
    }
    const running = runningContainersOf(state, id).find((one) => one.address === address);
    if (running) leaving.set(address, { ...endpoints, service: id, until: { container: running.name } });
  }
  // A network that passes to another service is never in both.
  const handedOver = state.services.get(id)?.deferred?.handedOver ?? [];
  for (const one of handedOver.length > 0 ? leaving.values() : [])
    if (one.service === id)
      one.networks = one.networks.filter(
        (name) => !handedOver.includes(name) || next?.networks.includes(name),
      );
}

/** Forgets containers that have ended, or must have. True: there was one. */
function hasLeft({ network: { leaving }, local, now }: State): boolean {
  const over = [...leaving].filter(([, { until }]) =>
    typeof until === 'number' ? now >= until : local.containers.get(until.container)?.state !== 'running',
  );
  for (const [address] of over) leaving.delete(address);
  return over.length > 0;
}

/** Makes the plan. Null: this host has no settled lease, and its kernel keeps what it has. */
function networkPlan(state: State): OverlayPlan | null {
  const { range, of } = blockLeasesOf(state);
  const { placed, leaving } = state.network;
  const block = blockOfHost(state, state.self);
  const own = of.get(state.self);
  if (!range || !own || block === undefined) return null;
  const peers = knownHosts(state).flatMap((host) => (host === state.self ? [] : peerPlan(state, host, own)));
  const drawn = buildMemberSets(
    [...placed.values(), ...leaving.values()],
    (address) => ipBlockOf(address) === block,
  );
  const leased = leasedBlocks(state);
  const ports = portsPlan(state, [block, ...peers.map((peer) => peer.block)]);
  const isBehindNat = peers.some(({ way }) => way === 'public') && !publicIpOf(state, state.self);
  const readers = [...placed.values()].filter((one) => one.readsMetrics);
  return {
    range: rangeCidr(range),
    leased,
    block,
    mac: macOf(state.self),
    peers,
    ...(own.plainWith && { isEncrypted: true }),
    ...(isBehindNat && { isBehindNat }),
    ...drawn,
    leaving: [...leaving.keys()].filter((one) => drawn.circles.some(({ members }) => members.includes(one))),
    patient: lackingSecondaryResolver(state, drawn.residents, peers),
    ...ports,
    ...(ports.entries && { translations: vipTranslationsFor(state, block) }),
    ...(readers.length > 0 && { metricsReaders: readers.flatMap(({ addresses }) => addresses) }),
  };
}

/**
 * Returns the ports of every host and of the proxy, and the containers behind them on hosts that have not
 * failed.
 */
function portsPlan(
  state: State,
  present: readonly IpBlock[],
): Pick<OverlayPlan, 'entries' | 'backends' | 'living'> {
  const { placed, leaving } = state.network;
  const entries = ingressPortsToOpen(state);
  if (!entries) return {};
  const backends = [...loopbackBackends(state).values()];
  const ports = [...entries, ...backends];
  if (ports.length === 0) return { entries };
  const serving = [...(state.network.entries?.keys() ?? []), ...state.network.backends.keys()].flatMap(
    (id) => placed.get(id)?.addresses ?? [],
  );
  const living = [...new Set([...serving, ...leaving.keys(), ...ports.flatMap(({ to }) => to)])];
  return {
    entries,
    ...(backends.length > 0 && { backends }),
    living: living.filter((address) => present.includes(ipBlockOf(address) ?? -1)).sort(),
  };
}

/**
 * Returns the entry of another host. A failed host loses it with the verdict; one that is only silent or not
 * heard yet keeps it.
 */
function peerPlan(state: State, host: HostId, own: LeaseBody): OverlayPeer[] {
  const block = blockOfHost(state, host);
  const theirs = blockLeasesOf(state).of.get(host);
  const at = dialAddressOf(state, host);
  const address = parseIpv4(at?.address ?? '');
  if (block === undefined || !theirs || !at || address === undefined) return [];
  if (['failed', 'left'].includes(hostState(state, host))) return [];
  const way = reachabilityOf(state, host);
  const encryption = way === 'local' ? encryptionWith(state, own, theirs) : encryptionBetweenSites(theirs);
  // Plain routes would bypass WireGuard (rule X3). They stay until the peer has stopped using them too.
  const path = own.path === theirs.path && encryption?.takesPlain !== false ? own.path : 'vxlan';
  const mtu = Math.min(own.mtu, theirs.mtu) - (encryption?.sends ? WIREGUARD_OVERHEAD_BYTES : 0);
  const place = { block, mac: macOf(host), address: ipv4Bytes(address).join('.'), port: at.port };
  const boot = hash32(hostBody(state, host)?.boot ?? '');
  const peer: OverlayPeer = { ...place, boot, path, mtu, ...(encryption && { encryption }) };
  // A host that has gone back to the previous release may have left the field in its lease.
  if (encryption?.sends && own.takesRoutes && theirs.takesRoutes && !runsOlderRelease(state, host))
    peer.isRouted = true;
  if (way === 'local') return [peer];
  peer.way = way;
  peer.mtu = Math.min(mtu, MAX_MTU_BETWEEN_SITES - WIREGUARD_OVERHEAD_BYTES);
  if (theirs.awaits?.includes(own.block)) peer.isWaiting = true;
  return [peer];
}

/**
 * Makes a hardware address that is the same after every boot, so that the neighbours' entries stay right. It
 * is locally administered and unicast.
 */
function macOf(host: HostId): string {
  const high = hash32(`${host} mac`);
  const bytes = [0x02, hash32(host) & 255, high >>> 24, (high >>> 16) & 255, (high >>> 8) & 255, high & 255];
  return bytes.map((byte) => byte.toString(16).padStart(2, '0')).join(':');
}
