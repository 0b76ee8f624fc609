/** Runs the heartbeat thread: starts it, feeds it, and replaces it when it dies. */

import { isIP } from 'node:net';
import { Worker } from 'node:worker_threads';
import { DEFAULT_TUNABLES } from '../../../protocol/base/config.ts';
import type { SocketAddress } from '../../../protocol/base/identity.ts';
import type { HeartbeatCounters, HeartbeatTunables } from '../../../protocol/membership/heartbeat/machine.ts';
import type {
  HeartbeatFeedFromCore,
  HeartbeatIdentity,
  HeartbeatReport,
} from '../../../protocol/membership/heartbeat/types.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { createHeartbeatFeedDiff } from './feed-diff.ts';
import type { FromHeartbeatWorker, HeartbeatWorkerData } from './messages.ts';
import {
  createHeartbeatMemory,
  loadHeartbeatCounters,
  markMainLoopAlive,
  storeHeartbeatDigest,
} from './shared.ts';
import { superviseWorker } from './supervise.ts';

export interface HeartbeatOptions {
  /** numeric address; port 0: the system picks one */
  listen: SocketAddress;
  identity: HeartbeatIdentity;
  /** raw X25519 private key, 32 bytes */
  dhPrivateKey: Uint8Array;
  tunables?: Partial<HeartbeatTunables>;
  report(report: HeartbeatReport): void;
  /** how long the main loop has waited for its store; heartbeats count that as time without a turn */
  waitedMs?(): number;
  /** gets one line when the thread has died */
  warn?(line: string): void;
  /** creates the thread; tests use this hook to kill a thread */
  spawn?(start: HeartbeatWorkerData): Worker;
}

export interface HeartbeatThread {
  readonly port: number;
  feed(feed: HeartbeatFeedFromCore): void;
  /** Call this at each turn of the main loop: heartbeats carry the time since the last call. */
  alive(): void;
  /** Datagrams sent, accepted and dropped since the start, in all threads so far. */
  counters(): HeartbeatCounters;
  close(): Promise<void>;
}

/**
 * Resolves once the socket is bound, and rejects if it cannot be. The thread does not keep the process alive.
 */
export async function startHeartbeatThread(options: HeartbeatOptions): Promise<HeartbeatThread> {
  checkOptions(options);
  const { identity, dhPrivateKey, report } = options;
  const words = createHeartbeatMemory();
  const tunables = { ...DEFAULT_TUNABLES, ...options.tunables };
  const spawn = options.spawn ?? spawnHeartbeatWorker;
  const diff = createHeartbeatFeedDiff();
  const bound = Promise.withResolvers<void>();
  let port = options.listen.port;
  let isBound = false;
  let isClosed = false;

  const alive = (): void => markMainLoopAlive(words, options.waitedMs?.());
  const hear = (message: FromHeartbeatWorker): void => {
    if (isClosed) return;
    if (message.kind === 'report') report(message.report);
    else if (message.kind === 'listening') {
      port = message.port;
      isBound = true;
      supervised.worker().unref();
      bound.resolve();
    } else if (isBound) {
      report({ report: 'unwell', code: message.code });
      void supervised.worker().terminate();
    } else bound.reject(new Error(cannotListen(options.listen, message.code)));
  };
  const start = (): Worker => {
    const listen = { address: options.listen.address, port };
    const worker = spawn({ listen, identity, dhPrivateKey, tunables, words });
    worker.on('message', hear);
    const feed = diff.whole();
    if (feed !== undefined) worker.postMessage(feed);
    return worker;
  };

  alive();
  const supervised = superviseWorker(start, (reason) => {
    options.warn?.(`the heartbeat thread died and is being restarted: ${reason}`);
    bound.reject(new Error(`the heartbeat thread died at startup: ${reason}`));
  });
  // Report every second too, since a loop that is idle or has not begun has few turns.
  const stopNoting = everySeconds(1, alive);
  const close = async (): Promise<void> => {
    isClosed = true;
    stopNoting();
    await supervised.close();
  };
  try {
    await bound.promise;
  } catch (error) {
    await close();
    throw error;
  }
  return {
    get port() {
      return port;
    },
    feed(feed) {
      storeHeartbeatDigest(words, feed.digest);
      const news = diff.next(feed);
      if (news !== undefined) supervised.worker().postMessage(news);
    },
    alive,
    counters: () => loadHeartbeatCounters(words),
    close,
  };
}

export function spawnHeartbeatWorker(start: HeartbeatWorkerData): Worker {
  // A small young generation saves memory: this thread makes little garbage.
  const resourceLimits = { maxYoungGenerationSizeMb: 2 };
  const file = new URL('./worker.ts', import.meta.url);
  return new Worker(file, { workerData: start, name: 'heartbeat', resourceLimits });
}

function checkOptions({ listen, dhPrivateKey }: HeartbeatOptions): void {
  if (isIP(listen.address) === 0) {
    throw new Error(`heartbeats cannot listen on ${listen.address}: use a numeric address, such as 0.0.0.0`);
  }
  if (dhPrivateKey.length !== 32) {
    throw new Error(`the heartbeat key has ${dhPrivateKey.length} bytes: a raw X25519 private key has 32`);
  }
}

const cannotListen = ({ address, port }: SocketAddress, code: string): string =>
  `heartbeats cannot listen on UDP ${address}:${port} (${code}): stop what uses it or choose another --listen`;
