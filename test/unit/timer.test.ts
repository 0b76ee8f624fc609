import { afterEach, expect, it, vi } from 'vitest';
import { setTimeoutAtLeast } from '../../agent/loop/timer.ts';

afterEach(() => vi.useRealTimers());

it('a timer of the core never fires early', async () => {
  const earlyMs = (ms: number): Promise<number> => {
    const due = performance.now() + ms;
    return new Promise((resolve) => setTimeoutAtLeast(ms, () => resolve(due - performance.now())));
  };
  for (let i = 0; i < 50; i++) expect(await earlyMs(1 + i / 7)).toBeLessThanOrEqual(0);
});

it("a timer of the core may be longer than Node's longest", () => {
  vi.useFakeTimers();
  const DAY_MS = 86_400_000;
  const run = vi.fn();
  setTimeoutAtLeast(30 * DAY_MS, run);
  vi.advanceTimersByTime(29 * DAY_MS);
  expect(run).not.toHaveBeenCalled();
  vi.advanceTimersByTime(2 * DAY_MS);
  expect(run).toHaveBeenCalledOnce();
});
