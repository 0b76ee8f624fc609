/** Finds the stack behind a path, and the release that is to blame if the path begins to fail (rule C59). */

import { isDependencyDown, stackMates } from '../../auction/placement/dependency-down.ts';
import { keepsData } from '../../auction/placement/rollout-rows.ts';
import { viewsOf } from '../../auction/placement/watch.ts';
import type { State } from '../../base/state.ts';
import { previousVersion } from '../../model/services/history.ts';
import { isAtStop, releaseOf, type Service } from '../../model/services/read.ts';
import { withoutIds } from '../../network/domains/paths.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { updateInfo } from '../queries/update.ts';
import { latestRelease, recentlyFailed, watchesRequests } from '../trial/failing-path.ts';
import { trialEndOf } from '../trial/period.ts';
import { isDisturbed, isServer } from './disturbed.ts';

export interface Application {
  release: string;
  /** true while requests may fail for another reason than the release */
  isDisturbed: boolean;
  /** undefined if no release of the stack is on trial */
  suspect: Service | undefined;
}

type FindApplication = (place: { domain: string; path: string }) => Application | undefined;

/** A request that has hung is logged only when its visitor gives up, so failures outlast their cause. */
const SETTLE_MS = 10_000;

/** Looks at each service that has a domain. */
export function surveyApplications(state: State): FindApplication {
  const domains = new Map(domainsOf(state).map(({ name, routes }) => [name, routes]));
  const entries = new Set([...domains.values()].flat().map(({ service }) => service));
  const applications = new Map([...entries].map((entry) => [entry, applicationOf(state, entry)]));
  const { disturbedAt } = state.local.requests;
  for (const [id, at] of disturbedAt) if (state.now - at >= SETTLE_MS) disturbedAt.delete(id);
  return ({ domain, path }) => {
    const folder = `${path.slice(path.indexOf('/'))}/`;
    const route = domains.get(domain)?.find((one) => folder.startsWith(`${withoutIds(one.path)}/`));
    return route && applications.get(route.service);
  };
}

function applicationOf(state: State, entry: Service): Application {
  const { disturbedAt } = state.local.requests;
  const stack = stackMates(state, entry);
  const behind = behindOf(entry, stack);
  // The update has a watch of its own, and the old tasks may be the ones that fail.
  const isUpdating = stack.some((one) => updateInfo(state, one, viewsOf(state, one)).update !== null);
  const lacksService = isAtStop(entry) || [...behind].some((one) => isDependencyDown(state, one));
  if (isUpdating || lacksService || isDisturbed(state, entry, stack)) disturbedAt.set(entry.id, state.now);
  const suspect = suspectOf(state, stack, behind);
  return {
    release: latestRelease(stack),
    isDisturbed: disturbedAt.has(entry.id),
    suspect: suspect && watchesRequests(suspect) && watchesRequests(entry) ? suspect : undefined,
  };
}

/** Returns the service that gets the requests, and all that it depends on. */
function behindOf(entry: Service, stack: readonly Service[]): Set<Service> {
  const found = new Set([entry]);
  for (const { dependsOn } of found)
    for (const other of stack)
      if (dependsOn.some(({ service }) => service === other.ownName)) found.add(other);
  return found;
}

/** A proxy cannot see which service has failed a request, so it chooses the likeliest of those on trial. */
function suspectOf(state: State, stack: readonly Service[], behind: Set<Service>): Service | undefined {
  const blamed = stack.find((one) => recentlyFailed(state, one).length > 0);
  if (blamed) return blamed;
  const rankOf = (one: Service): string => {
    const isUpdated = previousVersion(state.table, one.id) !== null;
    const runsOn = isServer(one) && !viewsOf(state, one).some(({ holder }) => holder?.body.finished);
    const signs = [isUpdated, runsOn, !keepsData(state, one), behind.has(one)];
    return `${signs.map(Number).join('')} ${releaseOf(one)}`;
  };
  const onTrial = stack.filter((one) => trialEndOf(state, one) !== undefined);
  return onTrial.sort((a, b) => (rankOf(a) < rankOf(b) ? 1 : -1))[0];
}
