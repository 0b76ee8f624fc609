/** Messages between the main thread and the heartbeat worker. */

import type { SocketAddress } from '../../../protocol/base/identity.ts';
import type { HeartbeatTunables } from '../../../protocol/membership/heartbeat/machine.ts';
import type {
  HeartbeatFeedFromCore,
  HeartbeatIdentity,
  HeartbeatReport,
} from '../../../protocol/membership/heartbeat/types.ts';
import type { HeartbeatMemory } from './shared.ts';

export interface HeartbeatWorkerData {
  listen: SocketAddress;
  identity: HeartbeatIdentity;
  /** raw X25519 private key */
  dhPrivateKey: Uint8Array;
  tunables: HeartbeatTunables;
  words: HeartbeatMemory;
}

/**
 * A feed without `peers` means that the peers have not changed: copying thousands between threads takes time.
 * The digest is in shared memory.
 */
export type ToHeartbeatWorker = Omit<HeartbeatFeedFromCore, 'peers' | 'digest'> & {
  peers?: HeartbeatFeedFromCore['peers'];
};

export type FromHeartbeatWorker =
  | { kind: 'listening'; port: number }
  | { kind: 'cannotListen'; code: string }
  | { kind: 'report'; report: HeartbeatReport };
