/**
 * Tracks which connections belong to members, and which connection is in use for each host.
 * `awaitVerifiedLink` blocks every stream until its connection has passed the certificate handshake.
 */

import type { Connection } from '@libp2p/interface';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { MeshCertificate } from '../../../protocol/rows/trust/certificate.ts';
import type { HandshakeResult } from './handshake.ts';
import { handshakeTimeoutMs, type IsMemberAliveAt } from './limits.ts';

/** The connection in use between this host and a member. */
export interface MeshLink {
  readonly host: HostId;
  readonly chain: MeshCertificate[];
  readonly connection: Connection;
  readonly inbound: boolean;
  /** monotonic ms when it came into use, and of the last message or call outside of the flood */
  readonly since: number;
  usedAt: number;
  /** open calls in both directions */
  calls: number;
  /** unread bytes of calls that the other host has opened */
  unread: number;
}

export interface LinkEvents {
  up(link: MeshLink): void;
  /** a newer connection to the same host is used now; the old connection is still open */
  replaced(old: MeshLink, link: MeshLink): void;
  down(link: MeshLink): void;
}

/**
 * A connection with the state of its handshake. It belongs to no member until it has passed the handshake.
 */
export interface TrackedConnection {
  readonly connection: Connection;
  readonly link: PromiseWithResolvers<MeshLink>;
  readonly greeted: PromiseWithResolvers<HostId>;
  readonly deadline: NodeJS.Timeout;
  host?: HostId;
  chain: MeshCertificate[];
  greeting: boolean;
  /** streams that wait for the end of the handshake */
  waiting: number;
}

export interface LinkTable {
  readonly guests: Set<TrackedConnection>;
  /**
   * all connections, also closed connections, so that a dial that was refused at once still learns the reason
   */
  readonly seen: WeakMap<Connection, TrackedConnection>;
  readonly active: Map<HostId, MeshLink>;
  readonly waiting: Map<HostId, Set<(link: MeshLink) => void>>;
  readonly events: LinkEvents;
  readonly lives: IsMemberAliveAt;
}

/** Most streams that may wait for the handshake. Each stream may buffer up to one window of data. */
const MAX_WAITING = 16;
/**
 * Two connections made within this time count as simultaneous dials, and the first stays. A later connection
 * replaces the first.
 */
const CROSSING_MS = 1_000;

export const createLinkTable = (events: LinkEvents, lives: IsMemberAliveAt): LinkTable => ({
  guests: new Set(),
  seen: new WeakMap(),
  active: new Map(),
  waiting: new Map(),
  events,
  lives,
});

export const activeLink = (table: LinkTable, host: HostId): MeshLink | undefined => table.active.get(host);

/**
 * Resolves when the connection is in use. Rejects if it is refused, spare, late or gone, or if too many
 * streams wait for it.
 */
export function awaitVerifiedLink(table: LinkTable, connection: Connection): Promise<MeshLink> {
  const guest = trackConnection(table, connection);
  if (guest.host !== undefined) return guest.link.promise;
  guest.waiting += 1;
  if (guest.waiting <= MAX_WAITING) return guest.link.promise;
  return Promise.reject(new Error('too many streams before the certificate'));
}

/** Resolves to the host behind a connection, once both sides have shown their chains. */
export const awaitPeerHostId = (table: LinkTable, connection: Connection): Promise<HostId> =>
  trackConnection(table, connection).greeted.promise;

export function trackConnection(table: LinkTable, connection: Connection): TrackedConnection {
  const known = table.seen.get(connection);
  if (known) return known;
  const late = (): void => connection.abort(new Error('no certificate in time'));
  const guest: TrackedConnection = {
    connection,
    link: Promise.withResolvers(),
    greeted: Promise.withResolvers(),
    deadline: setTimeout(late, handshakeTimeoutMs(table.lives, connection)),
    chain: [],
    greeting: false,
    waiting: 0,
  };
  // These promises may have no listener, so a refusal must not count as an unhandled rejection.
  guest.link.promise.catch(() => {});
  guest.greeted.promise.catch(() => {});
  table.seen.set(connection, guest);
  if (connection.status === 'open') table.guests.add(guest);
  else failHandshake(guest, new Error('connection was lost'));
  return guest;
}

export function failHandshake(guest: TrackedConnection, why: Error): void {
  clearTimeout(guest.deadline);
  guest.link.reject(why);
  guest.greeted.reject(why);
}

/**
 * Decides, on the host with the lower id, whether a new connection to a host replaces the current connection.
 */
export function shouldReplaceLink(table: LinkTable, host: HostId): boolean {
  const current = table.active.get(host);
  return current?.connection.status !== 'open' || performance.now() - current.since > CROSSING_MS;
}

/** Records a successful handshake, and puts the connection into use or closes it as spare. */
export function completeHandshake(
  table: LinkTable,
  guest: TrackedConnection,
  outcome: HandshakeResult,
): void {
  clearTimeout(guest.deadline);
  guest.host = outcome.host;
  guest.greeted.resolve(outcome.host);
  if (outcome.use === 'use') {
    activate(table, guest, outcome.host);
    return;
  }
  guest.link.reject(new Error('another connection to that host is in use'));
  guest.connection.close().catch(() => guest.connection.abort(new Error('spare connection')));
}

function activate(table: LinkTable, guest: TrackedConnection, host: HostId): void {
  const { connection, chain } = guest;
  const now = performance.now();
  const inbound = connection.direction === 'inbound';
  const link: MeshLink = { host, chain, connection, inbound, since: now, usedAt: now, calls: 0, unread: 0 };
  const old = table.active.get(host);
  table.active.set(host, link);
  if (old) {
    table.events.replaced(old, link);
  } else {
    table.events.up(link);
  }
  guest.link.resolve(link);
  for (const wake of table.waiting.get(host) ?? []) wake(link);
  table.waiting.delete(host);
}

export function untrackConnection(table: LinkTable, connection: Connection): void {
  const guest = table.seen.get(connection);
  if (!guest || !table.guests.delete(guest)) return;
  // Reject later: the peer's last message, such as the reason of a refusal, may still be in the same packet.
  setImmediate(() => failHandshake(guest, new Error('connection was lost')));
  const link = guest.host === undefined ? undefined : table.active.get(guest.host);
  if (link?.connection !== connection) return;
  table.active.delete(link.host);
  table.events.down(link);
}

/** Resolves when any connection to the host is in use, whichever side dialled. */
export function waitForLink(table: LinkTable, host: HostId, signal: AbortSignal): Promise<MeshLink> {
  const current = table.active.get(host);
  if (current) return Promise.resolve(current);
  return new Promise((resolve, reject) => {
    const wakers = table.waiting.get(host) ?? new Set();
    table.waiting.set(host, wakers.add(resolve));
    signal.addEventListener('abort', () => {
      wakers.delete(resolve);
      reject(new Error('the host did not answer in time'));
    });
  });
}

/** Closes every connection to this member at once. */
export function closeLinksTo(table: LinkTable, host: HostId): void {
  for (const guest of table.guests) {
    if (guest.host === host) guest.connection.abort(new Error('the connection to the host was lost'));
  }
}
