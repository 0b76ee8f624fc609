/** Keeps which host is at which address, and counts the messages between hosts. */

import type { HostId } from '../../protocol/base/identity.ts';
import type { Message } from '../../protocol/base/message.ts';
import type { Random } from '../../protocol/base/random.ts';
import type { Agent, Host } from '../machine/host.ts';
import type { World } from '../world/world.ts';
import type { End, Links } from './connections.ts';
import type { Paths } from './paths.ts';
import type { Router } from './sites.ts';

export interface Network {
  readonly world: World;
  readonly paths: Paths;
  readonly router: Router;
  readonly announcements: Random;
  readonly hosts: Map<HostId, Host>;
  readonly links: Map<Agent, Links>;
  /** one end of every connection there is */
  readonly connections: Set<End>;
  nextFlood: number;
  /**
   * share of floods that are dropped, as by a full queue to a neighbour; connections stay and no host is told
   */
  floodLoss: number;
  /** number of messages sent: `datagram`, and messages on connections by type */
  readonly sent: Map<string, number>;
  /** true: messages pass through the real codec; false: they are passed as frozen objects */
  isCoded: boolean;
  /** sees each message that is sent, for measuring */
  onSend: (sent: Sent) => void;
}

/** A message on a connection, a datagram or a TCP connect. */
export type Sent = Message | Uint8Array | 'probe';

export function hostAt(net: Network, address: string): Host | undefined {
  for (const host of net.hosts.values()) if (host.address === address) return host;
  return undefined;
}

/**
 * Kinds of messages that hosts send even when idle: heartbeats, searches for missing hosts, tombstones that
 * are collected minutes later, and alerts that end minutes later.
 */
export const RESTLESS: ReadonlySet<string> = new Set([
  'datagram',
  'probe',
  'announcement',
  'collection',
  'duty',
]);

/** The kind under which a message is counted. */
export function typeOf(message: Message): string {
  if (message.type !== 'rows') return message.type;
  if (message.rows.every(({ kind }) => kind === 'confirmation' || kind === 'watermark')) return 'collection';
  return message.rows.every(({ kind }) => kind === 'duty') ? 'duty' : 'rows';
}

export function count(net: Network, what: string, sent: Sent): void {
  net.sent.set(what, (net.sent.get(what) ?? 0) + 1);
  net.onSend(sent);
}

export function receive(to: Host, from: HostId, message: Message): void {
  to.agent?.loop.post({ kind: 'message', from, message });
}
