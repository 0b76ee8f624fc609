/** Inputs and effects of the heartbeat machine, which runs in a worker thread beside the core (rule V7). */
import type { HostId, MeshId } from '../../base/identity.ts';
import type { HostLoad } from '../../base/load.ts';
import type { Millis } from '../../base/time.ts';

/** 64 bits as two unsigned 32-bit halves. */
export type HeartbeatDigest = [high: number, low: number];

/** The core sends this to the machine whenever it changes. */
export interface HeartbeatFeedFromCore {
  /** the list and its entries are immutable, so the machine skips entries that it has seen */
  peers: readonly HeartbeatPeer[];
  digest: HeartbeatDigest;
  /** the host's own incarnation */
  incarnation: number;
  load: HostLoad;
  /**
   * the store is read-only: this host can neither bid nor release a claim, so it counts as stalled (rule V19)
   */
  isReadOnly?: boolean;
  /**
   * a start count above that of another machine that has or may have this host's key, so that this host's
   * datagrams count as newer
   */
  starts?: number;
}

/** A known member. All are listed, so that a returning one is accepted at once, from any address. */
export interface HeartbeatPeer {
  host: HostId;
  /** empty: datagrams go only to where the host's own came from (rule V33) */
  address: string;
  port: number;
  /** raw X25519 public key from the certificate */
  dh: Uint8Array;
  /**
   * beat: it gets a heartbeat each second; watch: its silence is reported; feel: it has failed and gets a
   * feeler now and then
   */
  beat: boolean;
  watch: boolean;
  feel: boolean;
  /** the driver encrypts the datagrams for this peer (rule X9) */
  isEncrypted?: boolean;
}

export interface HeartbeatIdentity {
  mesh: MeshId;
  self: HostId;
  /**
   * the host's epoch and its number of agent starts; with the counter they order its datagrams, so that none
   * can be replayed
   */
  epoch: number;
  starts: number;
}

/**
 * Returns the start count to continue with. Both the machine and the shell, which keeps the count across
 * restarts, use this.
 */
export const startCountAbove = (counted: number, given: number): number => Math.max(counted + 2, given);

export type HeartbeatInput = { now: Millis; wall: Millis } & (
  | { kind: 'feed'; feed: HeartbeatFeedFromCore }
  | { kind: 'datagram'; bytes: Uint8Array; address: string; port: number }
  /** mainAgeMs: time since the main loop's last turn, which the worker reads from shared memory */
  | { kind: 'tick'; mainAgeMs: Millis }
  /**
   * this host's kernel refused a datagram (EPERM, ENETUNREACH ...): a fault of this host, not silence of the
   * peer
   */
  | { kind: 'sendFailed'; host: HostId; code: string }
);

export type HeartbeatEffect =
  | { kind: 'datagram'; host: HostId; address: string; port: number; bytes: Uint8Array }
  | ({ kind: 'report' } & HeartbeatReport);

/** The machine's reports to the core. */
export type HeartbeatReport =
  /**
   * an authentic datagram arrived; at most one report per host in 500 ms, unless digest, incarnation or
   * address changed
   */
  | {
      report: 'heard';
      host: HostId;
      /** when it arrived, by the core's clock: the core may read the report late */
      at: Millis;
      address: string;
      port: number;
      digest: HeartbeatDigest;
      incarnation: number;
      mainAgeMs: Millis;
      /** the sender's wall clock minus this host's */
      clockOffsetMs: Millis;
      load: HostLoad;
      /** loads of hosts that are no neighbours, passed on within a fixed number of bytes (rule R11) */
      relayed: { host: HostId; load: HostLoad; ageMs: Millis }[];
      /** smoothed round trip; undefined before the first echo */
      rttMs?: Millis;
    }
  /** a watched peer was silent for longer than its link usually is; repeated each second */
  | { report: 'silent'; host: HostId; forMs: Millis }
  /** heartbeats have just carried this load of this host for the first time */
  | { report: 'load-sent'; load: HostLoad }
  | { report: 'unwell'; code: string };

/**
 * A tag over the bytes for a pair of hosts: 8 bytes of HMAC under HKDF(X25519 static-static, mesh id).
 * Undefined for an unknown peer.
 */
export type PairMac = (peer: HostId, bytes: Uint8Array) => Uint8Array | undefined;
