/**
 * The messages between agents over libp2p. Unknown types are ignored, so that later versions can add some.
 */
import type { Row } from '../rows/records/row.ts';

export const WIRE_VERSION = 1;

/** Eight bytes that identify a row's exact content, as two numbers (see records/table.ts). */
export type RowFingerprint = [number, number];

export type Message =
  /** `flood`: broadcast, measured and confirmed; `repair`: sent by a repair */
  | { type: 'rows'; how: 'flood' | 'repair'; rows: Row[] }
  | StoredAck
  /** repair, step 1: the XOR of fingerprints in each of 256 buckets */
  | { type: 'buckets'; buckets: Uint32Array }
  /** repair, step 2: the fingerprints held in the buckets that differ */
  | { type: 'held'; buckets: { bucket: number; prints: RowFingerprint[] }[] }
  /** repair, step 3: the rows to send */
  | { type: 'want'; prints: RowFingerprint[] }
  /** asks whether the host lives, when heartbeats are missing but the connection stands */
  | { type: 'ping'; token: number }
  | Pong
  /** asks for a lease on these volumes; `token`: the sender's clock (rule F8) */
  | { type: 'lease'; token: number; volumes: string[] }
  | VolumeLeaseGrant;

export interface VolumeLeaseGrant {
  type: 'granted';
  token: number;
  /** the volumes whose home is the asking host, as far as the sender knows; it has a lease on them now */
  owned: string[];
  /** the volumes on which the sender has granted no other host a lease that may still run */
  clear: string[];
}

/** Tells the origin of rows that the sender has them on its disk (rules R9, C6). */
export interface StoredAck {
  type: 'stored';
  epoch: number;
  seqs: number[];
  /** the rows in `seqs` that are bids for which the sender knows no rival claim */
  unopposed?: number[];
}

export interface Pong {
  type: 'pong';
  token: number;
  /** the sender's incarnation: it may have restarted since the record that other hosts have */
  incarnation: number;
}
