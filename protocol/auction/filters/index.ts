/**
 * All placement filters. The first one that refuses a host gives the reason. To add a filter, write its file
 * and list it here.
 */
import { autoscaleMemoryFilter } from './added-replica.ts';
import { availabilityFilter } from './availability.ts';
import { coresFilter } from './cores.ts';
import { dataHomeFilter } from './data.ts';
import { diskFilter } from './disk.ts';
import { engineFilter } from './engine.ts';
import { constraintFilter } from './expression.ts';
import { configAndSecretFilter } from './files.ts';
import type { Candidate, HostNeeds, PlacementFilter, StaticHostFacts, TaskRequest } from './filter.ts';
import { handshakeFilter } from './handshake.ts';
import { groupLeaderFilter } from './leader.ts';
import { globalSlotFilter } from './own-host.ts';
import { backOffFilter } from './pause.ts';
import { portsFilter } from './ports.ts';
import { maxReplicasFilter } from './replicas.ts';
import { emptyFolderFilter, requirementsFilter } from './requirements.ts';
import { capacityFilter } from './room.ts';
import { siteFilter } from './site.ts';

const PERMANENT = [constraintFilter, requirementsFilter, coresFilter];
const TEMPORARY = [
  emptyFolderFilter,
  configAndSecretFilter,
  availabilityFilter,
  engineFilter,
  handshakeFilter,
  diskFilter,
  backOffFilter,
  maxReplicasFilter,
  portsFilter,
  capacityFilter,
  autoscaleMemoryFilter,
];
const FILTERS: PlacementFilter[] = [
  globalSlotFilter,
  dataHomeFilter,
  groupLeaderFilter,
  siteFilter,
  ...PERMANENT,
  ...TEMPORARY,
];

/**
 * Returns why the host could not run these tasks even if it were idle, or null (rule C71). `hasData`: it has
 * their anonymous volumes.
 */
export function whyInfeasible(
  host: StaticHostFacts,
  group: readonly HostNeeds[],
  hasData = false,
): string | null {
  const filters = PERMANENT.filter(({ outranksData }) => outranksData || !hasData);
  return group.flatMap((task) => filters.flatMap((filter) => filter.refuse(host, task) ?? []))[0] ?? null;
}

/** Returns why the host cannot take the task and its followers now, or null. `ignored`: names of filters. */
export function filterRefusal(candidate: Candidate, item: TaskRequest, ...ignored: string[]) {
  for (const filter of FILTERS) {
    const reason = ignored.includes(filter.name) ? null : filter.refuse(candidate, item);
    if (reason !== null) return { filter: filter.name, reason };
  }
  if (ignored.includes('followers')) return null;
  const reason = refuseFollowers(candidate, item, ignored);
  return reason ? { filter: 'followers', reason } : null;
}

/** True if the tasks that a host has already can make a filter refuse this one. */
export const dependsOnOtherTasks = (item: TaskRequest): boolean =>
  item.followers !== undefined || FILTERS.some((filter) => filter.countsTasks?.(item));

function refuseFollowers(host: Candidate, item: TaskRequest, ignored: readonly string[]): string | null {
  const { followers } = item;
  if (!followers) return null;
  const coming = followers.filter(({ slot }) => !host.slots.has(slot));
  for (const one of followers) {
    const filters: PlacementFilter[] = item.required?.includes(one)
      ? [...PERMANENT, emptyFolderFilter, configAndSecretFilter]
      : [];
    if (coming.includes(one)) filters.push(constraintFilter, coresFilter, portsFilter);
    const asked = filters.filter(({ name }) => !ignored.includes(name));
    const [reason = null] = asked.flatMap((filter) => filter.refuse(host, one) ?? []);
    if (reason !== null) return `${host.taskName(one.slot)} has to run there too: ${reason}`;
  }
  if (coming.length === 0 || ignored.includes(capacityFilter.name)) return null;
  const sum = (part: 'memoryBytes' | 'nanoCpus'): number =>
    coming.reduce((total, one) => total + one[part], item[part]);
  return capacityFilter.refuse(host, { ...item, memoryBytes: sum('memoryBytes'), nanoCpus: sum('nanoCpus') });
}
