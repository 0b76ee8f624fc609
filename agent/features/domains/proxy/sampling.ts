/**
 * Logging a request costs Caddy a quarter of its time, so under load its logger keeps only a sample
 * (rule E11). A log line does not say how many requests it stands for, so this file repeats the logger's
 * counting. A sampling window begins with the first request after the last window. Server errors are counted
 * in separate windows, and so is each configuration.
 */

const EXACT_LINES = 200;
/**
 * Beyond `EXACT_LINES`, one request in this many is logged. The number shares no factor with the 32 pools
 * that take requests in turn.
 */
const STEP = 17;
const WINDOW_SECONDS = 1;
const FORGET_SECONDS = 60;
export const REQUEST_LOG_SAMPLING = { interval: WINDOW_SECONDS * 1e9, first: EXACT_LINES, thereafter: STEP };

/** The key of a line's time stamp names the configuration that wrote it. */
export const timestampFieldName = (id: string): string => `ts_${id.slice(0, 8)}`;

const timestampKeyOf = (fields: Record<string, unknown>): string | undefined =>
  Object.keys(fields).find((one) => one.startsWith(timestampFieldName('')));

/** Returns how long ago the request of a line began. */
export function requestAgeMs(fields: Record<string, unknown>): number {
  const key = timestampKeyOf(fields);
  const sinceEndMs = key === undefined ? 0 : Date.now() - Number(fields[key]) * 1_000;
  return Math.max(0, sinceEndMs) + (Number(fields.duration) * 1_000 || 0);
}

interface Window {
  end: number;
  lines: number;
}

const NO_WINDOW: Window = { end: 0, lines: 0 };

interface Weighed {
  /** the number of requests that the line stands for */
  weight: number;
  /** the line belongs to a sample in which errors and other answers had the same chance */
  isFair: boolean;
}

/** The returned function must get every line of the log, in order. */
export function createLogLineWeigher(): (fields: Record<string, unknown>) => Weighed {
  const counters = new Map<string, { latest: Window; previous: Window }>();
  let favoured = 0;

  function windowOf(counter: string, at: number): Window {
    const known = counters.get(counter);
    if (!known || at >= known.latest.end) {
      for (const [name, { latest }] of counters) if (at > latest.end + FORGET_SECONDS) counters.delete(name);
      const latest = { end: at + WINDOW_SECONDS, lines: 0 };
      counters.set(counter, { latest, previous: known?.latest ?? NO_WINDOW });
      return latest;
    }
    // Concurrent requests may write their lines out of order.
    if (at < known.previous.end) return known.previous;
    known.latest.end = Math.min(known.latest.end, at + WINDOW_SECONDS);
    return known.latest;
  }

  return (fields) => {
    const key = timestampKeyOf(fields);
    if (key === undefined) return { weight: 1, isFair: true };
    const at = Number(fields[key]);
    const isError = Number(fields.status) >= 500;
    const window = windowOf(`${key} ${isError}`, at);
    window.lines += 1;
    if (window.lines > EXACT_LINES) return { weight: STEP, isFair: true };
    // On average, half a step of requests follows the last line of a full window.
    const weight = window.lines === EXACT_LINES ? (STEP + 1) / 2 : 1;
    const other = counters.get(`${key} ${!isError}`)?.latest ?? NO_WINDOW;
    if (at >= other.end || other.lines < EXACT_LINES) return { weight, isFair: true };
    favoured += 1;
    return { weight, isFair: favoured % STEP === 0 };
  };
}

const MIN_RUN = 8;
const MAX_CHANCE = 1e-6;
/** Beyond this many requests, the earlier ones count half. */
const MAX_USUAL = 2_000;

/**
 * Beside a busy domain, the fair sample has few requests of a quiet one, although the log has all its errors.
 * The returned function takes every line. It returns true within a run of errors that the domain's usual
 * errors and the sampling cannot explain.
 */
export function createOutageDetector(): (domain: string, status: number, weight: number) => boolean {
  const domains = new Map<string, { good: number; failed: number; run: number }>();
  return (domain, status, weight) => {
    const seen = domains.getOrInsertComputed(domain, () => ({ good: 0, failed: 0, run: 0 }));
    const isError = status >= 500;
    if (isError) seen.run += weight;
    const shareOfLines = (seen.failed + 1) / (seen.failed + 1 + seen.good / STEP);
    const isOutage = seen.run >= MIN_RUN && shareOfLines ** seen.run < MAX_CHANCE;
    if (isError) return isOutage;
    const kept = seen.good + seen.failed > MAX_USUAL ? 0.5 : 1;
    // An outage adds only one to the usual errors, since good answers of old tasks interrupt it during an
    // update.
    seen.failed = kept * seen.failed + (isOutage ? 1 : seen.run);
    seen.good = kept * seen.good + weight;
    seen.run = 0;
    return false;
  };
}
