/** The heartbeat machine's data about each known peer, which the core's feed changes. */
import type { HostId } from '../../base/identity.ts';
import type { HostLoad } from '../../base/load.ts';
import { hash32 } from '../../base/random.ts';
import type { Millis } from '../../base/time.ts';
import { hostIdHash, hostIdPrefix } from './packet.ts';
import { type ArrivalStats, createArrivalStats, feelerIntervalMs, type HeartbeatTunables } from './timing.ts';
import type { HeartbeatDigest, HeartbeatPeer } from './types.ts';

/**
 * Times named `live` leave out the stalls of this host. Silence is measured in live time, and everything else
 * in plain `now`.
 */
export interface HeartbeatLink {
  peer: HeartbeatPeer;
  /** address to send to: the source of the last authentic datagram, until the feed names another one */
  address: string;
  port: number;
  /** the highest (epoch, starts, counter) accepted so far, and when */
  last: { epoch: number; starts: number; counter: number; at: Millis } | undefined;
  /** the latest datagrams sent to this peer, to measure the round trip */
  sent: { counter: number; at: Millis }[];
  rttMs: Millis | undefined;
  heardLive: Millis | undefined;
  watchedLive: Millis | undefined;
  arrivals: ArrivalStats;
  load: HostLoad | undefined;
  loadAt: Millis;
  reported: Reported | undefined;
  /** time of the next `silent` report while the peer is silent */
  silentNextAt: Millis | undefined;
  beatAt: Millis;
  feelSince: Millis;
  feelAt: Millis;
  lateFeelerAt: Millis;
  answeredAt: Millis;
  relayCursor: number;
  /** authentic datagrams since `countedSince`, to notice a peer that sends too many */
  counted: number;
  countedSince: Millis;
}

interface Reported {
  at: Millis;
  digest: HeartbeatDigest;
  incarnation: number;
  address: string;
  port: number;
}

export interface HeartbeatLinks {
  /** the peers of the last feed */
  given: readonly HeartbeatPeer[];
  all: Map<HostId, HeartbeatLink>;
  /** peers with beat, watch or feel; a tick handles only these */
  active: HeartbeatLink[];
  byPrefix: Map<string, HeartbeatLink[]>;
  /** null: two hosts have the same hash */
  byShort: Map<number, HeartbeatLink | null>;
  /** true if every host that has not failed is watched, so that no relayed loads are needed */
  fullMesh: boolean;
}

export const createHeartbeatLinks = (): HeartbeatLinks => ({
  given: [],
  all: new Map(),
  active: [],
  byPrefix: new Map(),
  byShort: new Map(),
  fullMesh: true,
});

export interface HeartbeatTime {
  now: Millis;
  live: Millis;
}

export function syncLinksWithPeers(
  links: HeartbeatLinks,
  self: HostId,
  peers: readonly HeartbeatPeer[],
  at: HeartbeatTime,
  tunables: HeartbeatTunables,
): void {
  if (peers === links.given) return;
  const isSameHosts =
    peers.length === links.given.length &&
    peers.every((peer, i) => peer === links.given[i] || peer.host === links.given[i]?.host);
  const news = peers.filter((peer, i) => peer !== links.given[i] && peer.host !== self);
  links.given = peers;
  for (const peer of news) {
    const link = links.all.get(peer.host) ?? createLink(links, peer, tunables);
    updateLink(link, peer, at);
  }
  if (!isSameHosts) {
    dropUnlisted(links.all, peers);
    indexLinks(links);
  }
  links.active = [...links.all.values()].filter(({ peer }) => peer.beat || peer.watch || peer.feel);
  links.fullMesh = peers.every((peer) => peer.host === self || peer.watch || peer.feel);
}

function createLink(links: HeartbeatLinks, peer: HeartbeatPeer, tunables: HeartbeatTunables): HeartbeatLink {
  const link: HeartbeatLink = {
    peer: { ...peer, beat: false, watch: false, feel: false },
    address: peer.address,
    port: peer.port,
    last: undefined,
    sent: [],
    rttMs: undefined,
    heardLive: undefined,
    watchedLive: undefined,
    arrivals: createArrivalStats(tunables),
    load: undefined,
    loadAt: 0,
    reported: undefined,
    silentNextAt: undefined,
    beatAt: Number.POSITIVE_INFINITY,
    feelSince: 0,
    feelAt: Number.POSITIVE_INFINITY,
    lateFeelerAt: Number.NEGATIVE_INFINITY,
    answeredAt: Number.NEGATIVE_INFINITY,
    relayCursor: 0,
    counted: 0,
    countedSince: Number.NEGATIVE_INFINITY,
  };
  links.all.set(peer.host, link);
  return link;
}

function updateLink(link: HeartbeatLink, peer: HeartbeatPeer, { now, live }: HeartbeatTime): void {
  const before = link.peer;
  link.peer = { ...peer };
  if (peer.address !== before.address || peer.port !== before.port) {
    link.address = peer.address;
    link.port = peer.port;
  }
  if (peer.watch !== before.watch) {
    // Restart the measurement: the peer may not know yet that it has to send here, and unwatched time does
    // not count as silence.
    link.watchedLive = peer.watch ? live : undefined;
    link.silentNextAt = undefined;
    link.arrivals.lastAt = undefined;
  }
  if (peer.beat !== before.beat) link.beatAt = peer.beat ? now : Number.POSITIVE_INFINITY;
  if (peer.feel !== before.feel) {
    link.feelSince = now;
    link.feelAt = peer.feel ? now + (hash32(peer.host) % feelerIntervalMs(0)) : Number.POSITIVE_INFINITY;
  }
}

function dropUnlisted(all: Map<HostId, HeartbeatLink>, peers: readonly HeartbeatPeer[]): void {
  const listed = new Set(peers.map((peer) => peer.host));
  for (const host of all.keys()) if (!listed.has(host)) all.delete(host);
}

function indexLinks(links: HeartbeatLinks): void {
  links.byPrefix.clear();
  links.byShort.clear();
  for (const [host, link] of links.all) {
    const prefix = hostIdPrefix(host);
    links.byPrefix.set(prefix, [...(links.byPrefix.get(prefix) ?? []), link]);
    const short = hostIdHash(host);
    links.byShort.set(short, links.byShort.has(short) ? null : link);
  }
}
