/**
 * Finds hosts whose addresses nobody knows any more, as when all hosts get new addresses at once (rule V8). A
 * host that misses other members announces its own address by signed multicast and dials its seeds. A host
 * that hears a missing member dials it. Announcements are never answered, and they only cause a dial: whoever
 * answers there still has to prove its identity.
 */

import { takeTokens } from '../../base/budget.ts';
import type { HostId, SocketAddress } from '../../base/identity.ts';
import { emit, log, type State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { decode, encode } from '../../base/wire/codec.ts';
import { bytes, integer, object, text } from '../../base/wire/shape.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { decodeChain } from '../../rows/trust/certificate.ts';
import { keyId } from '../../rows/trust/crypto.ts';
import { type MemberIdentity, memberFromChain } from '../../rows/trust/members.ts';
import { feelerIntervalMs } from '../heartbeat/timing.ts';
import { dialAddressOf } from './reachability.ts';
import {
  hostAddressOf,
  hostBody,
  hostState,
  isKnownHost,
  knownHosts,
  liveHosts,
  membershipView,
  noteHostChanged,
} from './view.ts';

/**
 * Pause between announcements while no host is missing. Hosts announce even then, to test that multicast
 * works.
 */
export const DISCOVERY_ANNOUNCE_MS = 10 * 60_000;
/** Time that a host has after its start to connect to hosts that have not moved. */
const FIRST_MS = 2_000;
/**
 * While no host is missing, a host that has heard this many hosts skips its own announcement. Otherwise every
 * host would hear every other host.
 */
const ENOUGH_HEARD = 16;
const DIAL = { perSecond: 1 / 3, atOnce: 1 };

/**
 * Announces this host when it is time. Connected hosts take turns, since a host that finds one of them finds
 * all. Called about once a second.
 */
export function seekMissingHosts(state: State): void {
  const { discovery, startedAt } = state.membership;
  if (state.now - startedAt < FIRST_MS) return;
  const since = missingSince(state);
  const pauseMs =
    since === null
      ? DISCOVERY_ANNOUNCE_MS
      : feelerIntervalMs(state.now - since) * Math.max(1, liveHosts(state).length);
  if (state.now - discovery.announcedAt < pauseMs) return;
  const isNeedless = since === null && discovery.heardSinceTurn.size >= ENOUGH_HEARD;
  discovery.announcedAt = state.now;
  discovery.heardSinceTurn.clear();
  if (isNeedless) return;
  emit(state, { kind: 'seek', announcement: announce(state), linked: linkedAddresses(state) });
  warnOnce(state);
}

/** Returns when the most recently missed host went missing; null if none is missing. */
function missingSince(state: State): Millis | null {
  const { startedAt, peers } = state.membership;
  const { known, notAlive } = membershipView(state);
  if (known.every((host) => host === state.self))
    return state.gossip.peers.size === 0 && wasAdmitted(state) ? startedAt : null;
  const missing = notAlive.filter((host) => isMissing(state, host));
  if (missing.length === 0) return null;
  return Math.max(...missing.map((host) => peers.get(host)?.stateSince ?? startedAt));
}

/**
 * True if the host may have a new address. That includes an agent that is down without having announced its
 * end: another machine may have its address now.
 */
function isMissing(state: State, host: HostId): boolean {
  const seen = hostState(state, host);
  return seen === 'failed' || seen === 'unknown' || (seen === 'agent-down' && !hostBody(state, host)?.away);
}

/**
 * True if another host admitted this one to the mesh. Then other hosts exist, even if a lost store has none
 * of them.
 */
const wasAdmitted = ({ identity }: State): boolean => decodeChain(identity.chain).length > 1;

const linkedAddresses = (state: State): SocketAddress[] =>
  [state.self, ...state.gossip.peers.keys()].flatMap((host) => dialAddressOf(state, host) ?? []);

const DOMAIN = 'shoal here 1';
const MAX_CHAIN_BYTES = 16 * 1024;
const shape = object({
  mesh: text(64),
  chain: bytes(1, MAX_CHAIN_BYTES),
  port: integer(1, 65_535),
  sig: bytes(64, 64),
});

const signedBytes = (mesh: string, port: number): Uint8Array => encode([DOMAIN, mesh, port]);

function announce({ identity: { mesh, chain }, facts: { port }, crypto }: State): Uint8Array {
  return encode({ mesh, chain, port, sig: crypto.sign(signedBytes(mesh, port)) });
}

/**
 * Dials the sender of an announcement if it is a missing member. Anybody on the network can send one;
 * `address` is where it came from.
 */
export function hearAnnouncement(state: State, announcement: Uint8Array, address: string): void {
  const found = readAnnouncement(state, announcement);
  if (!found || found.host === state.self || isRemovedHost(state.table, found.host)) return;
  state.membership.discovery.heardAny = true;
  state.membership.discovery.heardSinceTurn.add(found.host);
  const { host, port } = found;
  // A connection to a missing host is left over from its old address. A known host that has left but still
  // announces itself has lost its own record of leaving.
  const isWanted = isKnownHost(state, host)
    ? isMissing(state, host) || hostState(state, host) === 'left'
    : !state.gossip.peers.has(host);
  if (!isWanted) return;
  if (!takeTokens(state.gossip.budgets, `dial ${host}`, 1, state.now, DIAL)) return;
  log(state, 'info', 'a missing host has announced itself on this network: dialling it', {
    peer: host,
    address,
    port,
  });
  emit(state, { kind: 'dial', at: { address, port } });
}

function readAnnouncement(state: State, announcement: Uint8Array): { host: HostId; port: number } | null {
  const { crypto, identity, gossip, wall } = state;
  try {
    const { mesh, chain, port, sig } = shape(decode(announcement), '');
    const key = decodeChain(chain)[0]?.subject;
    if (mesh !== identity.mesh || !key || !crypto.verify(key, signedBytes(mesh, port), sig)) return null;
    const host = keyId(key, crypto.hash);
    const member: MemberIdentity | null | undefined =
      gossip.members.get(host) ?? memberFromChain(chain, host, mesh, crypto, wall);
    return member ? { host, port } : null;
  } catch {
    return null;
  }
}

/**
 * Notes the address at which a missing host was reached, whatever its record says. Its heartbeats then go
 * there.
 */
export function noteDiscoveredAddress(state: State, host: HostId, at: SocketAddress): void {
  const peer = state.membership.peers.get(host);
  if (!peer || !isMissing(state, host)) return;
  const known = hostAddressOf(state, host);
  if (known?.address === at.address && known.port === at.port) return;
  peer.heardFrom = at;
  noteHostChanged(state, host);
}

/**
 * Returns a warning if the hosts would not find each other after all of them got new addresses
 * at once; null if they would.
 */
export function discoveryWarning(state: State): string | null {
  const { startedAt, discovery } = state.membership;
  const isAlone = knownHosts(state).length < 2;
  if (
    isAlone ||
    discovery.heardAny ||
    state.config.hasSeeds ||
    state.now - startedAt < 2 * DISCOVERY_ANNOUNCE_MS
  )
    return null;
  return (
    'if all hosts get new addresses at the same time, this one will not find them again: no other host is on its local network ' +
    '(UDP port 7947, multicast), and its agent has no --seed NAME'
  );
}

function warnOnce(state: State): void {
  const text = discoveryWarning(state);
  if (!text || state.membership.discovery.isWarned) return;
  state.membership.discovery.isWarned = true;
  log(state, 'warn', text);
}
