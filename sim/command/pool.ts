/**
 * Plays seeds in several processes, which get through a fifth more than threads. A process that does not
 * finish its seed is ended, and that seed counts as failed.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PlanOptions } from '../run/plan.ts';

/** The answer of a process, as plain data. */
export interface SeedResult {
  seed: number;
  failures: string[];
  /** 0 when an exception ended the run */
  digest: number;
  virtualMs: number;
  /** how often each rare state was reached; states that were not reached may be missing */
  counters: Record<string, number>;
}

export interface PoolOptions {
  jobs: number;
  options: PlanOptions;
  onResult(result: SeedResult): void;
}

/** limit of real time for one seed */
const MAX_SEED_MS = 10 * 60_000;
const PLAYER = new URL('./pool-process.ts', import.meta.url);
/** All processes share compiled sources, in the folder that `enableCompileCache` would use. */
const COMPILED = { NODE_COMPILE_CACHE: join(tmpdir(), 'node-compile-cache') };

/** Plays all seeds and returns when the last one is done. */
export async function playSeeds(seeds: Iterable<number>, pool: PoolOptions): Promise<void> {
  const queue = seeds[Symbol.iterator]();
  await Promise.all(Array.from({ length: pool.jobs }, () => runPlayer(queue, pool)));
}

async function runPlayer(queue: Iterator<number>, pool: PoolOptions): Promise<void> {
  let player: ChildProcess | null = null;
  for (let next = queue.next(); !next.done; next = queue.next()) {
    player ??= fork(PLAYER, [JSON.stringify(pool.options)], { env: { ...process.env, ...COMPILED } });
    const result = await playOn(player, next.value);
    if (typeof result === 'string') {
      player.kill('SIGKILL');
      player = null;
      pool.onResult({ seed: next.value, failures: [result], digest: 0, virtualMs: 0, counters: {} });
    } else pool.onResult(result);
  }
  player?.disconnect();
}

/** Returns the result, or one line that says why there is none. */
function playOn(player: ChildProcess, seed: number): Promise<SeedResult | string> {
  return new Promise((resolve) => {
    const finish = (result: SeedResult | string): void => {
      clearTimeout(timer);
      player.off('message', onResult).off('exit', onExit).off('error', onError);
      // errors may still come while the process is being ended
      if (typeof result === 'string') player.on('error', () => undefined);
      resolve(result);
    };
    const onResult = (result: unknown): void => finish(result as SeedResult);
    const onExit = (code: number | null, signal: string | null): void =>
      finish(`exception: the process ended with ${signal ?? `code ${code}`}`);
    const onError = (error: Error): void => finish(`exception: ${error.message}`);
    const timer = setTimeout(
      () => finish(`no end: still running after ${MAX_SEED_MS / 1000} s`),
      MAX_SEED_MS,
    );
    player.on('message', onResult).on('exit', onExit).on('error', onError);
    player.send(seed);
  });
}
