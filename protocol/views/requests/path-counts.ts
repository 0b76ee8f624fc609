/** Keeps the latest requests for each path at this host's proxy, and whether the path worked before the latest release (rule C59). */

import type { State } from '../../base/state.ts';
import {
  isWorking,
  MAX_PATHS,
  MIN_RECENT_REQUESTS,
  type PathCount,
  sumOf,
} from '../../network/domains/paths.ts';
import type { RequestCount } from '../../network/domains/requests.ts';
import type { PathWatch } from '../../reconcile/containers/local.ts';
import type { Application } from './application.ts';

/** A path is judged by its requests of this time, or by its last nine if those are more. */
const RECENT_MS = 60_000;

/** Requests may fail for this long before their cause is noticed. */
const NOTICE_MS = 20_000;

export const pathKey = ({ domain, path }: { domain: string; path: string }): string => `${domain} ${path}`;

export function countPaths(state: State, counts: Record<string, RequestCount>): void {
  const { paths } = state.local.requests;
  for (const [domain, ofDomain] of Object.entries(counts))
    for (const [path, count] of Object.entries(ofDomain.paths ?? {})) {
      const key = pathKey({ domain, path });
      const watch = paths.get(key) ?? { domain, path, release: '', recent: [], before: sumOf([]) };
      watch.fresh = sumOf([count, ...(watch.fresh ? [watch.fresh] : [])]);
      // Insert it again, so that the map stays in the order of the last requests.
      paths.delete(key);
      paths.set(key, watch);
    }
  for (const key of paths.keys()) {
    if (paths.size <= MAX_PATHS) break;
    paths.delete(key);
  }
}

/** Takes in the requests since the last review. */
export function updatePath(state: State, watch: PathWatch, application: Application): void {
  if (watch.release !== application.release) {
    watch.release = application.release;
    watch.before = watch.baseline ?? sumOf([]);
    watch.recent = [];
    watch.isBlamed = false;
  }
  const { fresh } = watch;
  watch.fresh = undefined;
  if (application.isDisturbed) {
    watch.recent = watch.recent.filter(({ at }) => state.now - at > NOTICE_MS);
    if (fresh && isWorking(fresh)) watch.baseline ??= fresh;
    return;
  }
  if (!fresh) return;
  watch.recent.push({ ...fresh, at: state.now });
  while (isOldestSpare(state, watch.recent)) watch.recent.shift();
  // The errors of a bad release must not excuse the next one.
  const isOnTrial = application.suspect !== undefined && (isWorking(watch.before) || watch.isBlamed);
  const sum = sumOf(watch.recent);
  if (!isOnTrial || sum.failed === 0) watch.baseline = sum;
}

const requestsIn = ({ good, failed }: PathCount): number => good + failed;

const isOldestSpare = (state: State, [oldest, ...rest]: PathWatch['recent']): boolean =>
  oldest !== undefined && state.now - oldest.at > RECENT_MS && requestsIn(sumOf(rest)) >= MIN_RECENT_REQUESTS;
