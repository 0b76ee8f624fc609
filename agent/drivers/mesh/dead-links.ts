/**
 * Detects dead links (rule V28). Only the TCP acknowledgements of the other host's kernel count, because they
 * also arrive while its agent is busy or a long queue drains, and from hosts of any version.
 */
import { Socket } from 'node:net';
import type { MeshLink } from './links.ts';
import { type TcpInfo, tcpInfo } from './tcp-info.ts';

/** The kernel probes an idle link after this time, which wakes neither agent. */
const KEEPALIVE_MS = 5_000;
const DEAD_MS = 8_000;

/**
 * For each link that waits for an acknowledgement: its acknowledged bytes, and when that number was first
 * seen.
 */
const waits = new WeakMap<MeshLink, { ackedBytes: number; since: number }>();

function socketOf({ connection }: MeshLink): Socket {
  const socket: unknown = Reflect.get(connection, 'maConn')?.socket;
  if (!(socket instanceof Socket)) throw new Error('libp2p has changed: its connection has no socket');
  return socket;
}

export function enableTcpKeepalive(link: MeshLink): void {
  socketOf(link).setKeepAlive(true, KEEPALIVE_MS);
}

/**
 * Returns for how long an acknowledgement has been overdue, counted from the first call that saw the link
 * wait.
 */
export function ackOverdueMs(link: MeshLink, info: TcpInfo | null = tcpInfo(socketOf(link))): number {
  if (!info?.isWaiting) {
    waits.delete(link);
    return 0;
  }
  const wait = waits.get(link);
  if (wait?.ackedBytes === info.ackedBytes)
    return Math.max(0, performance.now() - wait.since - info.roundTripMs);
  waits.set(link, { ackedBytes: info.ackedBytes, since: performance.now() });
  return 0;
}

/** Call this once a second. */
export function isLinkDead(link: MeshLink, info: TcpInfo | null = tcpInfo(socketOf(link))): boolean {
  return ackOverdueMs(link, info) >= DEAD_MS && info?.isRepeating === true;
}
