/** One timer for all of the main thread's periodic looks. At rest, waking up costs more than the looks themselves. */

const jobs = new Set<() => void>();
let timer: NodeJS.Timeout | undefined;

/** Runs the job each second, until the returned function is called. The timer does not keep the process alive. */
export function everySecond(job: () => void): () => void {
  jobs.add(job);
  timer ??= setInterval(() => {
    for (const each of jobs) each();
  }, 1_000).unref();
  return () => {
    jobs.delete(job);
    if (jobs.size > 0) return;
    clearInterval(timer);
    timer = undefined;
  };
}
