/** Counts of the requests for the start of a path, and the tests that tell whether it works (rule C59). */

/** Most answers with a status from 400 to 499 are neither good nor failed. */
export interface UrlPathCount {
  good: number;
  failed: number;
}

/** A proxy remembers this many paths, and forgets those that have had no request for the longest time. */
export const MAX_TRACKED_URL_PATHS = 2_000;
const MAX_PATH_LENGTH = 120;
/** Enough for `/api/v1/orders`. */
const MAX_SEGMENTS = 3;

/** Writes `#` for each segment that has a digit, since such segments are mostly ids. */
export const maskUrlPathIds = (path: string): string =>
  path
    .split('/')
    .map((segment) => (/\d/.test(segment) ? '#' : segment))
    .join('/');

/**
 * Returns the keys under which a request is counted, such as `GET /orders` and `GET /orders/#` for
 * `/orders/17`.
 */
export function pathPrefixKeys(method: string, path: string): string[] {
  const segments = maskUrlPathIds(path).split('/').filter(Boolean).slice(0, MAX_SEGMENTS);
  const starts = segments.map((_, last) => segments.slice(0, last + 1).join('/'));
  const names = (starts.length > 0 ? starts : ['']).map((start) => `${method} /${start}`);
  // Visitors choose these texts, and they end up in messages.
  return names
    .map((name) => name.replace(/[^ -_a-~]/g, '?'))
    .filter((name) => name.length <= MAX_PATH_LENGTH);
}

export function sumPathCounts(counts: readonly UrlPathCount[]): UrlPathCount {
  const sum = { good: 0, failed: 0 };
  for (const { good, failed } of counts) {
    sum.good += good;
    sum.failed += failed;
  }
  return sum;
}

export const MIN_PATH_FAILURES = 5;
/** The fewest requests of which five failures are the majority. */
export const MIN_RECENT_REQUESTS = 2 * MIN_PATH_FAILURES - 1;

/**
 * At most one request in five fails. A path that fails more often would fail most of them now and then by
 * chance.
 */
export const isUrlPathWorking = ({ good, failed }: UrlPathCount): boolean => good > 0 && good >= 4 * failed;

export const isUrlPathFailing = ({ good, failed }: UrlPathCount): boolean =>
  failed >= MIN_PATH_FAILURES && failed > good;
