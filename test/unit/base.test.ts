/** The small tools that all wings share: waiting, state files, and short lists of names. */
import { getEventListeners } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { syncFolder, writeStateFile, writeStateFileAsync } from '../../agent/base/state-file.ts';
import { retry, timeoutError, until, withTimeout } from '../../agent/base/waiting.ts';
import { shortList } from '../../protocol/base/text/few-of.ts';

describe('waiting', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());
  const never = new Promise<never>(() => {});

  /** Lets all timers run, and returns the value or the error with the time that has passed. */
  async function outcome(promise: Promise<unknown>): Promise<[unknown, number]> {
    const from = performance.now();
    const settled = promise.catch((error: unknown) => error);
    await vi.runAllTimersAsync();
    return [await settled, performance.now() - from];
  }

  test('`within` passes an answer on, and leaves no timer or listener', async () => {
    const { signal } = new AbortController();
    expect(await withTimeout(Promise.resolve(1), 2_000)).toBe(1);
    await expect(withTimeout(Promise.reject(new Error('own')), signal)).rejects.toThrow('own');
    expect([vi.getTimerCount(), getEventListeners(signal, 'abort')]).toEqual([0, []]);
  });

  test('`within` gives up at the limit or at the signal', async () => {
    expect(await outcome(withTimeout(never, 2_000))).toEqual([timeoutError(2_000), 2_000]);
    expect(await outcome(withTimeout(never, 5, () => 'late'))).toEqual(['late', 5]);
    expect(await outcome(withTimeout(never, AbortSignal.abort('before')))).toEqual(['before', 0]);
    const over = new AbortController();
    setTimeout(() => over.abort('after'), 7);
    expect(await outcome(withTimeout(never, over.signal))).toEqual(['after', 7]);
  });

  test('`until` says whether the condition came to hold', async () => {
    let looks = 0;
    expect(await outcome(until(async () => ++looks === 3, { everyMs: 10 }))).toEqual([true, 20]);
    expect(await outcome(until(() => false, { everyMs: 10, forMs: 25 }))).toEqual([false, 30]);
    const over = new AbortController();
    setTimeout(() => over.abort(), 15);
    expect(await outcome(until(() => false, { everyMs: 10, signal: over.signal }))).toEqual([false, 15]);
  });

  test('`retry` ends with a success, the time, an error of another kind, or the signal', async () => {
    const thirdTry = () => {
      let tries = 0;
      return () => (++tries < 3 ? Promise.reject(tries) : Promise.resolve('done'));
    };
    expect(await outcome(retry(thirdTry(), { everyMs: 10 }))).toEqual(['done', 20]);
    expect(await outcome(retry(thirdTry(), { everyMs: 10, forMs: 5 }))).toEqual([2, 10]);
    expect(await outcome(retry(thirdTry(), { everyMs: 10, when: () => false }))).toEqual([1, 0]);
    const signal = AbortSignal.abort('over');
    expect(await outcome(retry(thirdTry(), { everyMs: 10, signal }))).toEqual(['over', 0]);
  });
});

test('a state file is replaced with its mode, and nothing stays beside it', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-state-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'state');
  const found = () => [readFileSync(path, 'utf8'), statSync(path).mode & 0o777, readdirSync(folder)];
  writeStateFile(path, 'first');
  writeStateFile(path, 'second', { mode: 0o600, sync: true });
  expect(found()).toEqual(['second', 0o600, ['state']]);
  await writeStateFileAsync(path, 'third');
  await syncFolder(folder);
  expect(found()).toEqual(['third', 0o600, ['state']]);
});

test('a long list of names ends with a count', () => {
  const lists = [shortList(['a', 'b'], 2), shortList(['a', 'b', 'c'], 2), shortList(['a'], 2, 4)];
  expect(lists).toEqual(['a, b', 'a, b and 1 more', 'a and 3 more']);
});
