/** Lets `width` tasks run at once. Further tasks wait in order. */
export interface Semaphore {
  run<T>(task: () => Promise<T>): Promise<T>;
}

/**
 * After `releaseAfterMs` a task keeps running but frees its place, so that slow or stuck containers do not
 * block other containers.
 */
export function semaphore(width: number, releaseAfterMs: number): Semaphore {
  let free = width;
  const waiting: (() => void)[] = [];

  function leave(): void {
    const next = waiting.shift();
    if (next) next();
    else free += 1;
  }

  async function run<T>(task: () => Promise<T>): Promise<T> {
    if (free > 0) free -= 1;
    else await new Promise<void>((resolve) => waiting.push(resolve));
    let inside = true;
    const leaveOnce = () => {
      if (inside) leave();
      inside = false;
    };
    const timer = setTimeout(leaveOnce, releaseAfterMs);
    try {
      return await task();
    } finally {
      clearTimeout(timer);
      leaveOnce();
    }
  }

  return { run };
}
