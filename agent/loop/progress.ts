/** Watches whether the store makes progress, and stops waiting for a write that hangs (rules R8, V19). */
import type { Millis } from '../../protocol/base/time.ts';
import type { Drivers, StoreBatch } from './loop.ts';

const MAX_WRITE_SECONDS = 10;
/** An idle host writes this often, or it would not notice that its disk hangs. */
const PROBE_EVERY_MS = 30_000;

export interface WriteFailure {
  reason: string;
  /** the write has not ended, so it may still reach the disk */
  isHung: boolean;
}

const HUNG: WriteFailure = {
  reason: `its disk has not finished a write for ${MAX_WRITE_SECONDS} seconds`,
  isHung: true,
};

export interface HangWatchedStore {
  /** Calls `done` once: when the write ends, or when it counts as hung. */
  write(batch: StoreBatch, done: (failed: WriteFailure | null) => void): void;
  reload: Drivers['reload'];
  /** True until the last write has really ended. Start no other before that, since it could overtake. */
  isWriting(): boolean;
  isProbeDue(): boolean;
  /** How long the loop has waited for a read, or for a write that succeeds in time. */
  waitedMs(): Millis;
}

/** Calls `onWait` after each second that the loop waits for a write or a read. */
export function watchStoreForHangs(drivers: Drivers, onWait: () => void): HangWatchedStore {
  let isWriting = false;
  let wroteAt = drivers.now();
  let unwrittenSince: Millis | null = null;
  let readingSince: Millis | null = null;

  function write(batch: StoreBatch, done: (failed: WriteFailure | null) => void): void {
    let isAnswered = false;
    // Count single seconds, so that a pause of the whole machine is not taken for a hung disk.
    const countDown = (seconds: number): void => {
      if (isAnswered) return;
      if (seconds < MAX_WRITE_SECONDS) onWait();
      if (seconds > 0) return drivers.after(1_000, () => countDown(seconds - 1));
      isAnswered = true;
      done(HUNG);
    };
    isWriting = true;
    unwrittenSince ??= drivers.now();
    drivers.persist(batch, (error) => {
      isWriting = false;
      if (isAnswered) return;
      isAnswered = true;
      if (error !== null) return done({ reason: error, isHung: false });
      wroteAt = drivers.now();
      unwrittenSince = null;
      done(null);
    });
    countDown(MAX_WRITE_SECONDS);
  }

  return {
    write,
    reload(done) {
      const since = drivers.now();
      const wait = (): void => {
        if (readingSince !== since) return;
        onWait();
        drivers.after(1_000, wait);
      };
      readingSince = since;
      drivers.after(1_000, wait);
      drivers.reload((held) => {
        readingSince = null;
        done(held);
      });
    },
    isWriting: () => isWriting,
    isProbeDue: () => unwrittenSince === null && drivers.now() - wroteAt >= PROBE_EVERY_MS,
    waitedMs() {
      const since = unwrittenSince ?? readingSince;
      return since === null ? 0 : drivers.now() - since;
    },
  };
}
