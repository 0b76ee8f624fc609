/** Plays one update of the shop, and tells what its visitors got. */

import type { Shop, Visit } from './shop.ts';

export interface Flaws {
  /** the share of requests that the old tasks fail once the first new one has been asked */
  old: number;
  /** the share that the new tasks fail */
  next: number;
  /** both begin only after so many requests have reached new tasks, as in an outage of something they need */
  after?: number;
}

export interface Outcome {
  blamed: string[];
  /** seconds from the command until the verdict */
  seconds: number;
  /** the requests that the new release has failed */
  failedByNew: number;
  /** the releases that answer in the end */
  serving: (number | null)[];
  visits: Visit[];
}

const MAX_SECONDS = 180;

/** `from` is the release that serves. Those that have failed before keep their flaws. */
export function playUpdate(shop: Shop, { old, next, after = 0 }: Flaws, version = 2, from = 1): Outcome {
  const [first, began] = [shop.visits.length, shop.second];
  let asked = 0;
  const breakInTime = (answering: number): void => {
    if (answering !== version || asked++ !== after) return;
    shop.flaws.set(from, old);
    shop.flaws.set(version, next);
  };
  shop.deploy(version);
  do shop.visit(1, breakInTime);
  while (shop.isUpdating() && shop.blamed().length === 0 && shop.second < began + MAX_SECONDS);
  const seconds = shop.second - began;
  shop.visit(25, breakInTime);
  const visits = shop.visits.slice(first);
  const latest = visits.filter(({ second }) => second >= shop.second - 5);
  return {
    blamed: shop.blamed(),
    seconds,
    failedByNew: visits.filter((one) => one.version === version && one.hasFailed).length,
    serving: [...new Set(latest.map((one) => one.version))],
    visits,
  };
}
