import { settledWithin } from '../../base/waiting.ts';

/**
 * Runs tasks with the same key one after another, in order. Tasks with different keys do not wait for each
 * other.
 */
export interface KeyedQueue {
  run(key: string, task: () => Promise<void>): Promise<void>;
  /** like `run`, but returns false and never runs the task if it is still queued after `ms` */
  runWithin(key: string, ms: number, task: () => Promise<void>): Promise<boolean>;
}

export function createKeyedQueue(): KeyedQueue {
  const tails = new Map<string, Promise<void>>();

  function run(key: string, task: () => Promise<void>): Promise<void> {
    const result = (tails.get(key) ?? Promise.resolve()).then(task);
    const tail = result.catch(() => undefined);
    tails.set(key, tail);
    tail.then(() => {
      if (tails.get(key) === tail) tails.delete(key);
    });
    return result;
  }

  async function runWithin(key: string, ms: number, task: () => Promise<void>): Promise<boolean> {
    let givenUp = false;
    const turn = Promise.withResolvers<void>();
    const result = run(key, async () => {
      turn.resolve();
      if (!givenUp) await task();
    });
    if (!(await settledWithin(turn.promise, ms))) {
      givenUp = true;
      return false;
    }
    await result;
    return true;
  }

  return { run, runWithin };
}
