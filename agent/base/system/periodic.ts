/**
 * One timer for all periodic jobs of the main thread. In an idle agent, waking up costs more than the jobs
 * themselves.
 */
import { msUntilNextPeriod } from '../../../protocol/base/time.ts';

const SECOND_MS = 1_000;

/** `ranAt`: by the monotonic clock */
const jobs = new Set<{ seconds: number; ranAt: number; run(): void }>();
let timer: NodeJS.Timeout | undefined;

/**
 * Runs the job every `seconds` seconds, until the returned function is called. A run may be up to half a
 * second early. The timer does not keep the process alive.
 */
export function everySeconds(seconds: number, run: () => void): () => void {
  const job = { seconds, ranAt: performance.now(), run };
  jobs.add(job);
  if (timer === undefined) plan();
  return () => {
    jobs.delete(job);
    if (jobs.size > 0) return;
    clearTimeout(timer);
    timer = undefined;
  };
}

function plan(): void {
  timer = setTimeout(runDue, msUntilNextPeriod(Date.now(), SECOND_MS)).unref();
}

function runDue(): void {
  plan();
  const now = performance.now();
  for (const job of jobs) {
    if (now - job.ranAt < (job.seconds - 0.5) * SECOND_MS) continue;
    job.ranAt = now;
    job.run();
  }
}
