/**
 * Answers whether a host can run a group of services, for everybody who chooses a host outside an auction
 * (rule C71).
 */

import type { HostRequirement } from '../../base/engine.ts';
import { isBindPath, isPathWithin } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hostBody } from '../../membership/verdict/view.ts';
import { hostAttributes } from '../../model/services/constraints/describe.ts';
import type { Service } from '../../model/services/read.ts';
import { followedWriterFolders } from '../../model/services/read-folders.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import type { HostNeeds, StaticHostFacts } from './filter.ts';
import { whyInfeasible } from './index.ts';

/** `hasData`: the host has the group's anonymous volumes, so only the requirements of its leader count. */
export function canRunGroup(state: State, host: HostId, group: readonly Service[], hasData = false): boolean {
  const needs = group.map((service) => hostNeedsOf(service, group));
  if (hasData) for (const follower of needs.slice(1)) follower.requirements = [];
  return whyInfeasible(staticHostFacts(state, host), needs, hasData) === null;
}

export function staticHostFacts(state: State, host: HostId): StaticHostFacts {
  const { lacks = [], nanoCpus = 0 } = hostBody(state, host) ?? {};
  return { ...hostAttributes(state, host), lacks: lacks.concat(state.foundLacks?.get(host) ?? []), nanoCpus };
}

/** Returns what a service needs of a host, without the required paths that come with the data of `group`. */
export const hostNeedsOf = (service: Service, group: readonly Service[] = []): HostNeeds => ({
  constraints: service.constraints,
  requirements: service.requirements.filter(
    (one) => !group.some((user) => mayBeCreatedByTask(one, dataOf(user))),
  ),
  limitNanoCpus: service.spec.TaskTemplate.Resources?.Limits?.NanoCPUs ?? 0,
});

const dataOf = ({ spec }: Service): string[] => [...volumeSources(spec), ...followedWriterFolders(spec)];

/** True for a path that may only exist once a task has written to one of these sources. */
export function mayBeCreatedByTask(requirement: HostRequirement, sources: readonly string[]): boolean {
  if (!requirement.startsWith('path:')) return false;
  const path = requirement.slice('path:'.length);
  return sources
    .filter(isBindPath)
    .some((folder) => isPathWithin(path, folder) || isPathWithin(folder, path));
}
