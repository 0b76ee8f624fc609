/**
 * Timers for the core that never fire early. An early timer would find nothing due, and the core would check
 * again only at its next input.
 */
import { MAX_TIMER_MS } from '../base/waiting.ts';

/**
 * Runs the function once `performance.now` has advanced by `ms`. Node's own timers may fire a millisecond
 * before that.
 */
export function setTimeoutAtLeast(ms: number, run: () => void): void {
  const at = performance.now() + ms;
  const wait = (leftMs: number): void => void setTimeout(look, Math.min(Math.ceil(leftMs) + 1, MAX_TIMER_MS));
  function look(): void {
    const leftMs = at - performance.now();
    if (leftMs > 0) wait(leftMs);
    else run();
  }
  wait(Math.max(0, ms));
}
