/**
 * Memory shared by the main thread and the heartbeat worker. The memory outlives a worker. All times in it
 * are milliseconds of the same clock.
 */

import type { Millis } from '../../../protocol/base/time.ts';
import type { HeartbeatCounters } from '../../../protocol/membership/heartbeat/machine.ts';
import type { HeartbeatDigest } from '../../../protocol/membership/heartbeat/types.ts';

const COUNTERS = [
  'sent',
  'accepted',
  'malformed',
  'unknown',
  'own',
  'badTag',
  'replayed',
  'flooded',
] as const;
const MAIN_TURN = 0;
const LAST_COUNTER = 1;
const DIGEST = 2;
const FIRST_COUNTER = 4;

export type HeartbeatMemory = Int32Array<SharedArrayBuffer>;

export const createHeartbeatMemory = (): HeartbeatMemory =>
  new Int32Array(new SharedArrayBuffer((FIRST_COUNTER + COUNTERS.length) * Int32Array.BYTES_PER_ELEMENT));

/**
 * Milliseconds since the start of the process, the same in all its threads. 32 bits hold differences of up to
 * 24 days.
 */
const clockWord = (): number => performance.now() | 0;

export const markMainLoopAlive = (words: HeartbeatMemory, agoMs: Millis = 0): void => {
  Atomics.store(words, MAIN_TURN, (clockWord() - agoMs) | 0);
};

export const mainLoopStallMs = (words: HeartbeatMemory): Millis =>
  Math.max(0, (clockWord() - Atomics.load(words, MAIN_TURN)) | 0);

/**
 * Stores the counter of the last datagram. A new worker continues from this value, since peers reject a
 * reused counter as a replay.
 */
export const storeDatagramCounter = (words: HeartbeatMemory, counter: number): void => {
  Atomics.store(words, LAST_COUNTER, counter | 0);
};

export const loadDatagramCounter = (words: HeartbeatMemory): number =>
  Atomics.load(words, LAST_COUNTER) >>> 0;

/**
 * Stores the digest of the rows in shared memory. The digest changes with each row, and a message would wake
 * the worker each time.
 */
export function storeHeartbeatDigest(words: HeartbeatMemory, [high, low]: HeartbeatDigest): void {
  Atomics.store(words, DIGEST, high | 0);
  Atomics.store(words, DIGEST + 1, low | 0);
}

/**
 * The two halves may come from different digests. That is harmless: a repair starts only when digests differ
 * for a while.
 */
export const loadHeartbeatDigest = (words: HeartbeatMemory): HeartbeatDigest => [
  Atomics.load(words, DIGEST) >>> 0,
  Atomics.load(words, DIGEST + 1) >>> 0,
];

/** Adds this worker's counts since the last call to the shared totals of all workers so far. */
export function addHeartbeatCounters(words: HeartbeatMemory, counters: HeartbeatCounters): void {
  COUNTERS.forEach((name, i) => {
    Atomics.add(words, FIRST_COUNTER + i, counters[name]);
    counters[name] = 0;
  });
}

export function loadHeartbeatCounters(words: HeartbeatMemory): HeartbeatCounters {
  const at = (name: (typeof COUNTERS)[number]): number =>
    Atomics.load(words, FIRST_COUNTER + COUNTERS.indexOf(name)) >>> 0;
  return {
    sent: at('sent'),
    accepted: at('accepted'),
    malformed: at('malformed'),
    unknown: at('unknown'),
    own: at('own'),
    badTag: at('badTag'),
    replayed: at('replayed'),
    flooded: at('flooded'),
  };
}
