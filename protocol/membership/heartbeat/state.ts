/** The state of the heartbeat machine. Each worker has one machine. */
import type { HostLoad } from '../../base/load.ts';
import type { Millis } from '../../base/time.ts';
import { createHeartbeatLinks, type HeartbeatLinks } from './link.ts';
import type { HeartbeatTunables } from './timing.ts';
import type { HeartbeatFeedFromCore, HeartbeatIdentity, HeartbeatInput, PairMac } from './types.ts';

/** Numbers of datagrams since this machine started. */
export interface HeartbeatCounters {
  sent: number;
  accepted: number;
  malformed: number;
  /** the sender is not in the feed, or there is no key for it */
  unknown: number;
  /** the sender has this host's own id */
  own: number;
  badTag: number;
  replayed: number;
  /** authentic, but above the number that one peer may send */
  flooded: number;
}

export interface HeartbeatState {
  identity: HeartbeatIdentity;
  readonly mac: PairMac;
  readonly tunables: HeartbeatTunables;
  readonly counters: HeartbeatCounters;
  /**
   * counter of the last datagram sent; a machine that replaces this one within the same start goes on from
   * here
   */
  counter: number;
  links: HeartbeatLinks;
  feed: Omit<HeartbeatFeedFromCore, 'peers'>;
  /** the own load in the last heartbeats */
  sentLoad: HostLoad | undefined;
  mainAgeMs: Millis;
  readOnlySince: Millis | undefined;
  lastInputAt: Millis;
  lastTickAt: Millis | undefined;
  /** the driver ticks at this time or soon after; any input may change it */
  tickAt: Millis;
  /** total time of all stalls, and of the stalls since the last tick */
  stalledMs: Millis;
  stalledSinceTickMs: Millis;
  /** the latest stall */
  stall: { from: Millis; to: Millis } | undefined;
  unwellAt: Map<string, Millis>;
}

export type HeartbeatInputOf<K extends HeartbeatInput['kind']> = Extract<HeartbeatInput, { kind: K }>;

/** `afterCounter`: the last counter that was used since this start of the agent. */
export function createHeartbeat(
  identity: HeartbeatIdentity,
  mac: PairMac,
  tunables: HeartbeatTunables,
  afterCounter = 0,
): HeartbeatState {
  for (const name of ['epoch', 'starts'] as const) {
    const value = identity[name];
    if (value >>> 0 !== value)
      throw new RangeError(`heartbeat ${name} ${value}: must be an unsigned 32-bit number`);
  }
  return {
    identity,
    mac,
    tunables,
    counters: { sent: 0, accepted: 0, malformed: 0, unknown: 0, own: 0, badTag: 0, replayed: 0, flooded: 0 },
    counter: afterCounter,
    links: createHeartbeatLinks(),
    feed: { digest: [0, 0], incarnation: 0, load: { cpuMille: 0, memoryMille: 0, containers: 0 } },
    sentLoad: undefined,
    mainAgeMs: 0,
    readOnlySince: undefined,
    lastInputAt: 0,
    lastTickAt: undefined,
    tickAt: 0,
    stalledMs: 0,
    stalledSinceTickMs: 0,
    stall: undefined,
    unwellAt: new Map(),
  };
}
