/** Waits for conditions, with a deadline and a signal that ends the wait. */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../base/failure.ts';

const LOOK_EVERY_MS = 50;

/**
 * Calls `look` until it returns a value, and returns that. Throws after `deadlineMs` with `what` and the last
 * error of `look`; throws at once when `signal` aborts.
 */
export const until = async <T>(
  what: string,
  deadlineMs: number,
  signal: AbortSignal,
  look: () => Promise<T | undefined> | T | undefined,
): Promise<T> => {
  const deadline = performance.now() + deadlineMs;
  let reason = '';
  while (performance.now() < deadline) {
    signal.throwIfAborted();
    try {
      const found = await look();
      if (found !== undefined) return found;
      reason = '';
    } catch (error) {
      reason = `: ${messageOf(error)}`;
    }
    await sleep(LOOK_EVERY_MS, undefined, { signal });
  }
  throw new Error(`timed out after ${deadlineMs / 1000} s waiting until ${what}${reason}`);
};
