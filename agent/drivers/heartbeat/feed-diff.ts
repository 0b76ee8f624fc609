/**
 * Finds the changes of a feed that must be sent to the worker. Most feeds change only the digest, which the
 * worker reads from shared memory.
 */

import { sameValue } from '../../../protocol/base/wire/same.ts';
import type { HeartbeatFeedFromCore, HeartbeatPeer } from '../../../protocol/membership/heartbeat/types.ts';
import type { ToHeartbeatWorker } from './messages.ts';

export interface HeartbeatFeedDiff {
  /** undefined if only the digest has changed */
  next(feed: HeartbeatFeedFromCore): ToHeartbeatWorker | undefined;
  /** the last feed with its peers, for a new worker */
  whole(): ToHeartbeatWorker | undefined;
}

export function createHeartbeatFeedDiff(): HeartbeatFeedDiff {
  let last: { own: ToHeartbeatWorker; peers: readonly HeartbeatPeer[] } | undefined;
  const whole = (): ToHeartbeatWorker | undefined => last && { ...last.own, peers: last.peers };
  return {
    next({ peers, digest: _, ...own }) {
      if (last === undefined || !samePeers(last.peers, peers)) {
        // Copy the peers, as the caller may change its own list later.
        last = { own, peers: peers.map((peer) => ({ ...peer })) };
        return whole();
      }
      if (sameValue(last.own, own)) return undefined;
      last.own = own;
      return own;
    },
    whole,
  };
}

const samePeers = (before: readonly HeartbeatPeer[], after: readonly HeartbeatPeer[]): boolean =>
  before.length === after.length && after.every((peer, i) => samePeer(before[i]!, peer));

const samePeer = (a: HeartbeatPeer, b: HeartbeatPeer): boolean =>
  a.host === b.host &&
  a.address === b.address &&
  a.port === b.port &&
  a.beat === b.beat &&
  a.watch === b.watch &&
  a.feel === b.feel &&
  a.isEncrypted === b.isEncrypted &&
  (a.dh === b.dh || Buffer.compare(a.dh, b.dh) === 0);
