/** Answers whether a host can run a group of services, for everybody who chooses a host outside an auction (rule C71). */

import type { Requirement } from '../../base/engine.ts';
import { isBelow, isFolder } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hostBody } from '../../membership/verdict/view.ts';
import { describeHost } from '../../model/services/constraints/describe.ts';
import type { Service } from '../../model/services/read.ts';
import { followedFoldersOf } from '../../model/services/read-folders.ts';
import { sourcesOf } from '../../model/volumes/of-slot.ts';
import type { HostFacts, Needs } from './filter.ts';
import { whyInfeasible } from './index.ts';

/** `hasData`: the host has the group's anonymous volumes, so only the requirements of its leader count. */
export function canRun(state: State, host: HostId, group: readonly Service[], hasData = false): boolean {
  const needs = group.map((service) => needsOf(service, group));
  if (hasData) for (const follower of needs.slice(1)) follower.requirements = [];
  return whyInfeasible(hostFactsOf(state, host), needs, hasData) === null;
}

export function hostFactsOf(state: State, host: HostId): HostFacts {
  const { lacks = [], nanoCpus = 0 } = hostBody(state, host) ?? {};
  return { ...describeHost(state, host), lacks: lacks.concat(state.foundLacks?.get(host) ?? []), nanoCpus };
}

/** Returns what a service needs of a host, without the required paths that come with the data of `group`. */
export const needsOf = (service: Service, group: readonly Service[] = []): Needs => ({
  constraints: service.constraints,
  requirements: service.requirements.filter((one) => !group.some((user) => mayAppear(one, dataOf(user)))),
  limitNanoCpus: service.spec.TaskTemplate.Resources?.Limits?.NanoCPUs ?? 0,
});

const dataOf = ({ spec }: Service): string[] => [...sourcesOf(spec), ...followedFoldersOf(spec)];

/** True for a path that may only exist once a task has written to one of these sources. */
export function mayAppear(requirement: Requirement, sources: readonly string[]): boolean {
  if (!requirement.startsWith('path:')) return false;
  const path = requirement.slice('path:'.length);
  return sources.filter(isFolder).some((folder) => isBelow(path, folder) || isBelow(folder, path));
}
