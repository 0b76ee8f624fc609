/**
 * Everything that the core can ask of the shell. The effects of a step run in this order: persist (one synced
 * batch) -> zone -> send, broadcast, engine, probe, links, drop, seek, dial, heartbeat, network, duty, reply,
 * event, log -> timer.
 */

import type { HeartbeatFeedFromCore } from '../membership/heartbeat/types.ts';
import type { MeshEvent } from '../membership/verdict/mesh-event.ts';
import type { ZoneDelta } from '../network/dns/zone-view.ts';
import type { OverlayPlan } from '../network/overlay/plan.ts';
import type { Row, RowKey } from '../rows/records/row.ts';
import type { Failure } from './contract/errors.ts';
import type { EngineOp } from './engine.ts';
import type { HostId, SocketAddress } from './identity.ts';
import type { RequestId } from './input.ts';
import type { Message } from './message.ts';
import type { Hlc, Millis } from './time.ts';

/**
 * Stored beside the rows, and sent to no other host. The counters must never go back while the store exists.
 */
export interface StoreMeta {
  epoch: number;
  seq: number;
  hlc: Hlc;
  /**
   * the last owner of each container address, as a hash; the address that has been unused longest comes first
   * (rule L8)
   */
  addresses?: Readonly<Record<string, number>> | undefined;
  /** by address, the slot whose latest container had it (rule L14) */
  lastSlots?: Readonly<Record<string, string>> | undefined;
}

/** A member and the address where it listens. */
export interface PeerEndpoint {
  host: HostId;
  /** Ed25519, raw */
  publicKey: Uint8Array;
  /** empty: the host cannot be dialled, so this one waits for its dial */
  address: string;
  port: number;
}

export type Effect =
  | { kind: 'persist'; put: Row[]; remove: RowKey[]; meta: StoreMeta }
  | { kind: 'send'; to: HostId; message: Message }
  | { kind: 'broadcast'; message: Message }
  | { kind: 'engine'; op: EngineOp }
  | { kind: 'probe'; probe: number; address: string; port: number; timeoutMs: Millis }
  /**
   * `ring`: hosts to stay connected to, for gossip; `known`: the addresses of all members, for connections on
   * demand
   */
  | { kind: 'links'; ring: readonly PeerEndpoint[]; known: readonly PeerEndpoint[] }
  /** close the connections to a failed host: a half-open one would delay its return by TCP's back-off */
  | { kind: 'drop'; host: HostId }
  /**
   * find missing members whose addresses nobody knows: multicast this announcement, and dial the
   * seeds that are not in `linked`
   */
  | { kind: 'seek'; announcement: Uint8Array; linked: SocketAddress[] }
  /** connect to this address, where a member may be */
  | { kind: 'dial'; at: SocketAddress }
  | { kind: 'heartbeat'; feed: HeartbeatFeedFromCore }
  | { kind: 'zone'; delta: ZoneDelta }
  /** everything that this host's kernel has to know about the overlay network */
  | { kind: 'network'; plan: OverlayPlan }
  /** do the action of a duty, and answer with an input of this token; the action may hold secrets */
  | { kind: 'duty'; type: string; action: unknown; timeoutMs: Millis; token: number }
  /** this host is no longer a member; `why`: one line for operators */
  | { kind: 'quit'; why: string; keepsContainers: boolean }
  | { kind: 'reply'; request: RequestId; result: CommandResult }
  /** an event for people and programs: the shell stores and shows it, and no decision depends on it */
  | { kind: 'event'; event: MeshEvent }
  | { kind: 'timer'; timer: string; afterMs: Millis; token: number }
  | { kind: 'log'; level: 'debug' | 'info' | 'warn' | 'error'; text: string; data: Record<string, unknown> };

/**
 * Counts the neighbours that have confirmed a command's rows: `others` out of the `of` that it waited for.
 * `unchanged`: nothing had to be written.
 */
export interface WriteAcks {
  others: number;
  of: number;
  unchanged?: true;
}

/** `data` is what the API route returns. */
export type CommandResult = { ok: true; data: unknown; kept: WriteAcks } | { ok: false; failure: Failure };
