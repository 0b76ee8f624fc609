/** Measures how slow this host is, from the work that the loop does anyway. */
import type { Millis } from '../../protocol/base/time.ts';
import type { Drivers } from './loop.ts';

/** Medians of the last minute. They are 0 if nothing was measured. */
export interface LoopDelays {
  /** how long a synced write took */
  syncMs: Millis;
  /** how long a turn or a timer that was due had to wait for the processor */
  loopDelayMs: Millis;
}

const WINDOW_MS = 60_000;
/** One sample a second is kept, so that a short burst of work does not outweigh the rest of the minute. */
const SAMPLE_MS = 1_000;

function createSamples(now: () => Millis) {
  const samples: { at: Millis; ms: Millis }[] = [];
  return {
    addSince(start: Millis): void {
      const at = now();
      const last = samples.at(-1);
      if (last && at - last.at < SAMPLE_MS) return;
      samples.push({ at, ms: Math.max(0, at - start) });
      if (samples.length > WINDOW_MS / SAMPLE_MS) samples.shift();
    },
    median(): Millis {
      const since = now() - WINDOW_MS;
      const recent = samples.filter(({ at }) => at > since).map(({ ms }) => ms);
      recent.sort((a, b) => a - b);
      return recent[Math.floor((recent.length - 1) / 2)] ?? 0;
    },
  };
}

/** Returns drivers that do the same as the given ones, and a function that reads their delays. */
export function measureLoopDelays(plain: Drivers): { drivers: Drivers; delays(): LoopDelays } {
  const syncs = createSamples(plain.now);
  const turns = createSamples(plain.now);
  const timers = createSamples(plain.now);
  const drivers: Drivers = {
    ...plain,
    persist(batch, done) {
      const start = plain.now();
      plain.persist(batch, (error) => {
        if (error === null) syncs.addSince(start);
        done(error);
      });
    },
    soon(run) {
      const dueAt = plain.now();
      plain.soon(() => {
        turns.addSince(dueAt);
        run();
      });
    },
    after(ms, run) {
      const dueAt = plain.now() + ms;
      plain.after(ms, () => {
        timers.addSince(dueAt);
        run();
      });
    },
  };
  const delays = () => ({ syncMs: syncs.median(), loopDelayMs: Math.max(turns.median(), timers.median()) });
  return { drivers, delays };
}
