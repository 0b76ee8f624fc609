/** Reads which failing path the proxies blame on a release (rule C59). */

import { stackMates } from '../../auction/start-order/dependency-down.ts';
import { WATCH_REQUESTS_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { latestReleaseId, type Service } from '../../model/services/read.ts';
import { ALL_PATHS_KEY } from '../../network/domains/answers.ts';
import type { FailingDomainAlarm } from '../../rows/records/host.ts';
import type { FailingRequestPath } from '../../rows/records/rollout.ts';
import { currentRolloutRows } from './period.ts';

export const areRequestsWatched = ({ spec }: Service): boolean =>
  spec.Labels?.[WATCH_REQUESTS_LABEL] !== 'false';

/** Names the latest release of any of these services. Later ones sort after it. */
export const latestStackReleaseId = (stack: readonly Service[]): string =>
  stack.map(latestReleaseId).sort().at(-1) ?? '';

/**
 * Returns the paths whose failures were blamed on this version within the last ten minutes, the latest first.
 */
export const recentlyFailedPaths = (state: State, service: Service): FailingRequestPath[] =>
  currentRolloutRows(state, service)
    .flatMap(({ failingPath }) => failingPath ?? [])
    .filter(({ at }) => Math.abs(state.wall - at) < state.config.tunables.trialMs)
    .sort((a, b) => b.at - a.at);

/**
 * False once the stack has a later release, which may be the fix. Releases of the alarm's `bystanders`, which
 * requests do not seem to need, do not count.
 */
export const isAlarmCurrent = (alarm: FailingDomainAlarm, stack: readonly Service[]): boolean =>
  alarm.release >= latestStackReleaseId(stack.filter(({ id }) => !alarm.bystanders?.includes(id)));

export function failingPathOf(state: State, service: Service): FailingRequestPath | undefined {
  const [latest] = recentlyFailedPaths(state, service);
  if (!latest) return undefined;
  const isOpen = areRequestsWatched(service) && isAlarmCurrent(latest, stackMates(state, service));
  return isOpen ? latest : undefined;
}

/** `POST shop.example.com/orders/*` */
export const requestPathText = ({ domain, path }: Pick<FailingRequestPath, 'domain' | 'path'>): string =>
  path === ALL_PATHS_KEY ? domain : path.replace(' ', ` ${domain}`).replaceAll('#', '*');
