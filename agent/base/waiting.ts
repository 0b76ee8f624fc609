/** Node's timers run for at most 24 days. A longer timer would fire at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Resolves after `ms`, or at once if `signal` aborts. The caller must check the signal afterwards. Without
 * `ref` the timer does not keep the process alive.
 */
export function delay(ms: number, signal?: AbortSignal, ref = true): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve();
    const done = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, Math.min(ms, MAX_TIMER_MS));
    if (!ref) timer.unref();
    signal?.addEventListener('abort', done, { once: true });
  });
}

/** The pause after `doublings` failures in a row: it doubles from the first to the longest. */
export const backoffMs = (firstMs: number, ceilingMs: number, doublings: number): number =>
  Math.min(ceilingMs, firstMs * 2 ** doublings);

/**
 * Delays that double from the first to the longest. Up to a quarter is random, so that hosts do not reconnect
 * all at once.
 */
export function createBackoff(firstMs: number, ceilingMs: number): { next(): number; reset(): void } {
  let failures = 0;
  return {
    next: () => backoffMs(firstMs, ceilingMs, failures++) * (1 - Math.random() / 4),
    reset() {
      failures = 0;
    },
  };
}

export async function settledWithin(
  promise: Promise<unknown>,
  ms: number,
  { ref = true } = {},
): Promise<boolean> {
  const late = new AbortController();
  const settled = promise.then(
    () => true,
    () => true,
  );
  const result = await Promise.race([settled, delay(ms, late.signal, ref).then(() => false)]);
  late.abort();
  return result;
}

/**
 * Settles as `promise` does, or rejects once `limit` milliseconds have passed or the signal `limit` has
 * aborted. The work behind the promise goes on. The default error is "no answer within 2 s", or the reason of
 * the signal.
 */
export function withTimeout<T>(
  promise: Promise<T>,
  limit: number | AbortSignal,
  error?: () => unknown,
): Promise<T> {
  const late = Promise.withResolvers<never>();
  const first = Promise.race([promise, late.promise]);
  if (typeof limit === 'number') {
    const giveUp = () => late.reject(error?.() ?? timeoutError(limit));
    const timer = setTimeout(giveUp, Math.min(limit, MAX_TIMER_MS));
    return first.finally(() => clearTimeout(timer));
  }
  const giveUp = () => late.reject(error?.() ?? limit.reason);
  if (limit.aborted) giveUp();
  limit.addEventListener('abort', giveUp);
  return first.finally(() => limit.removeEventListener('abort', giveUp));
}

export const timeoutError = (ms: number): Error => new Error(`no answer within ${ms / 1000} s`);

interface Pace {
  /** the pause between two tries */
  everyMs: number;
  /** no pause begins after this time; the default is no limit */
  forMs?: number;
  signal?: AbortSignal | undefined;
  /** false: the pauses do not keep the process alive */
  ref?: boolean;
}

/**
 * Calls `holds` at once and after each pause. Returns true as soon as it is truthy, and false once the time
 * is up or `signal` has aborted.
 */
export async function until(
  holds: () => unknown,
  { everyMs, forMs = Infinity, signal, ref }: Pace,
): Promise<boolean> {
  for (const end = performance.now() + forMs; !signal?.aborted; await delay(everyMs, signal, ref)) {
    if (await holds()) return true;
    if (performance.now() >= end) break;
  }
  return false;
}

/**
 * Tries `action` until it succeeds. Throws its last error once the time is up or `when` refuses that error,
 * and the reason of `signal` once that has aborted.
 */
export async function retry<T>(
  action: () => Promise<T>,
  { everyMs, forMs = Infinity, signal, ref, when }: Pace & { when?: (error: unknown) => boolean },
): Promise<T> {
  for (const end = performance.now() + forMs; ; await delay(everyMs, signal, ref)) {
    signal?.throwIfAborted();
    try {
      return await action();
    } catch (error) {
      if (performance.now() >= end || when?.(error) === false) throw error;
    }
  }
}
