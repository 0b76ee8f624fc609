/** Messages between the main thread and the heartbeat worker. */

import type { Address } from '../../../protocol/base/identity.ts';
import type { HeartbeatTunables } from '../../../protocol/membership/heartbeat/machine.ts';
import type {
  HeartbeatFeed,
  HeartbeatIdentity,
  HeartbeatReport,
} from '../../../protocol/membership/heartbeat/types.ts';
import type { SharedWords } from './shared.ts';

export interface WorkerStart {
  listen: Address;
  identity: HeartbeatIdentity;
  /** raw X25519 private key */
  dhPrivateKey: Uint8Array;
  tunables: HeartbeatTunables;
  words: SharedWords;
}

/**
 * A feed without `peers` means that the peers have not changed: copying thousands between threads takes time. The
 * digest is in shared memory.
 */
export type WorkerFeed = Omit<HeartbeatFeed, 'peers' | 'digest'> & { peers?: HeartbeatFeed['peers'] };

export type FromWorker =
  | { kind: 'listening'; port: number }
  | { kind: 'cannotListen'; code: string }
  | { kind: 'report'; report: HeartbeatReport };
