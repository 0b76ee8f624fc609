/** Keeps one worker thread running: a dead thread is replaced at once. */
import type { Worker } from 'node:worker_threads';

/**
 * A thread that dies within this time of its start is restarted with backoff, so that a crash loop does not
 * use up the CPU and fill the log.
 */
const YOUNG_MS = 1_000;
const FIRST_PAUSE_MS = 100;
const MAX_PAUSE_MS = 5_000;

export interface SupervisedWorker {
  /** the running worker, or the dead worker until its successor starts */
  worker(): Worker;
  close(): Promise<void>;
}

/** Starts the thread. `died` gets the reason in a few words before each replacement. */
export function superviseWorker(spawn: () => Worker, died: (reason: string) => void): SupervisedWorker {
  let closed = false;
  let timer: NodeJS.Timeout | undefined;
  let pauseMs = 0;
  const start = (): Worker => {
    const startedAt = performance.now();
    let reason = '';
    const started = spawn();
    started.on('error', (error: Error) => {
      reason = error.message;
    });
    started.on('exit', (code) => {
      if (closed) return;
      died(reason === '' ? `exit code ${code}` : reason);
      const isYoung = performance.now() - startedAt < YOUNG_MS;
      pauseMs = isYoung ? Math.min(MAX_PAUSE_MS, Math.max(FIRST_PAUSE_MS, pauseMs * 2)) : 0;
      timer = setTimeout(() => {
        if (!closed) worker = start();
      }, pauseMs).unref();
    });
    return started;
  };
  let worker = start();
  return {
    worker: () => worker,
    async close() {
      closed = true;
      clearTimeout(timer);
      await worker.terminate();
    },
  };
}
