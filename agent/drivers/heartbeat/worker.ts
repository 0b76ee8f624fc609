/**
 * The heartbeat thread: a socket, a clock and the pure heartbeat machine. Nothing that the main thread does
 * delays it.
 */

import type { KeyObject } from 'node:crypto';
import { constants } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import type { HostId } from '../../../protocol/base/identity.ts';
import { createHeartbeat, stepHeartbeat } from '../../../protocol/membership/heartbeat/machine.ts';
import type { HeartbeatInput, HeartbeatPeer } from '../../../protocol/membership/heartbeat/types.ts';
import { raiseThreadPriority } from '../../base/system/thread-priority.ts';
import { decryptHeartbeat, encryptHeartbeat } from './encryption.ts';
import { createHostPairKeys } from './keys.ts';
import type { FromHeartbeatWorker, HeartbeatWorkerData, ToHeartbeatWorker } from './messages.ts';
import {
  addHeartbeatCounters,
  loadDatagramCounter,
  loadHeartbeatDigest,
  mainLoopStallMs,
  storeDatagramCounter,
} from './shared.ts';
import { openDatagramSocket } from './socket.ts';

const { listen, identity, dhPrivateKey, tunables, words }: HeartbeatWorkerData = workerData;
const tell = (message: FromHeartbeatWorker): void => parentPort?.postMessage(message);

raiseThreadPriority(constants.priority.PRIORITY_HIGH);
const keys = createHostPairKeys(identity, dhPrivateKey);
const machine = createHeartbeat(identity, keys.mac, tunables, loadDatagramCounter(words));
const socket = openDatagramSocket(listen, {
  listening: (port) => tell({ kind: 'listening', port }),
  cannotListen: (code) => tell({ kind: 'cannotListen', code }),
  datagram(bytes, from) {
    feedDigest();
    step({ ...clocks(), kind: 'datagram', bytes: decryptHeartbeat(bytes, cipherKeysOf) ?? bytes, ...from });
  },
});
let peers: readonly HeartbeatPeer[] = [];
let planned: { at: number; timer: NodeJS.Timeout } | undefined;

parentPort?.on('message', ({ peers: changed, ...own }: ToHeartbeatWorker) => {
  if (changed !== undefined) {
    peers = changed;
    keys.know(peers);
  }
  feed(own);
});
planTick();

function feed(own: ToHeartbeatWorker): void {
  step({ ...clocks(), kind: 'feed', feed: { ...own, peers, digest: loadHeartbeatDigest(words) } });
}

/**
 * Passes the digest from shared memory to the machine if it has changed. Call this before any input that may
 * send datagrams.
 */
function feedDigest(): void {
  const [high, low] = loadHeartbeatDigest(words);
  if (high !== machine.feed.digest[0] || low !== machine.feed.digest[1]) feed(machine.feed);
}

function planTick(): void {
  const at = machine.tickAt;
  if (planned?.at === at) return;
  clearTimeout(planned?.timer);
  // Node's timers fire up to 1 ms early.
  const ms = Math.max(0, Math.ceil(at - performance.now())) + 1;
  // Tick after the loop has read the socket: datagrams that arrived while this thread waited for a CPU must
  // count first.
  planned = { at, timer: setTimeout(() => setImmediate(tick), ms) };
}

function tick(): void {
  feedDigest();
  clearTimeout(planned?.timer);
  planned = undefined;
  step({ ...clocks(), kind: 'tick', mainAgeMs: mainLoopStallMs(words) });
  addHeartbeatCounters(words, machine.counters);
}

function step(input: HeartbeatInput): void {
  const effects = stepHeartbeat(machine, input);
  storeDatagramCounter(words, machine.counter);
  for (const effect of effects) {
    if (effect.kind === 'datagram') {
      const { host, bytes } = effect;
      socket.send(forPeer(host, bytes), effect, (code) =>
        step({ ...clocks(), kind: 'sendFailed', host, code }),
      );
    } else {
      const { kind, ...report } = effect;
      tell({ kind, report });
    }
  }
  planTick();
}

function cipherKeysOf(prefix: string): KeyObject[] {
  const links = machine.links.byPrefix.get(prefix) ?? [];
  return links.flatMap(({ peer }) => keys.cipherKey(peer.host) ?? []);
}

function forPeer(host: HostId, datagram: Uint8Array): Uint8Array {
  const key = machine.links.all.get(host)?.peer.isEncrypted && keys.cipherKey(host);
  return key ? encryptHeartbeat(datagram, identity.self, key) : datagram;
}

function clocks(): { now: number; wall: number } {
  return { now: performance.now(), wall: Date.now() };
}
