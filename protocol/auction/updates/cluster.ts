/** Finds the services that are members of one cluster, and so take turns in updates (rule C81). */

import { withoutDigest } from '../../base/formats/image-name.ts';
import type { State } from '../../base/state.ts';
import { isGlobal, isJobModeOrOneOff, type Service, serviceIdOf } from '../../model/services/read.ts';
import { writtenSourcesOf } from '../../model/volumes/of-slot.ts';
import { isDeployJob } from '../jobs/former-runs.ts';

/**
 * The fewest services that count as a cluster. Two are not enough, since unrelated databases often share an
 * image.
 */
const MIN_MEMBERS = 3;

interface Traits {
  /** includes the images before and after an update, since the members get a new image one by one */
  images: string[];
  /** the volumes that it writes; none for a service that cannot be a member */
  volumes: string[];
}

const traitsByService = new WeakMap<Service, Traits>();

function traitsOf(service: Service): Traits {
  const known = traitsByService.get(service);
  if (known) return known;
  const { spec, stack, fallback, next } = service;
  const tasks = [spec.TaskTemplate, fallback?.task, next?.spec?.TaskTemplate];
  const images = tasks.flatMap((task) => (task ? withoutDigest(task.ContainerSpec.Image) : []));
  const canBeMember = stack !== null && !isGlobal(spec) && !isJobModeOrOneOff(service);
  const traits = { images, volumes: canBeMember ? [...new Set(writtenSourcesOf(spec))] : [] };
  traitsByService.set(service, traits);
  return traits;
}

/** Returns the other members of the service's cluster, or none if it is in no cluster. */
export function otherClusterMembers(state: State, service: Service): Service[] {
  const { images, volumes } = traitsOf(service);
  if (volumes.length === 0) return [];
  const related = [...state.services.values()]
    .filter(
      (one) => one.stack === service.stack && traitsOf(one).images.some((image) => images.includes(image)),
    )
    .filter((one) => !isDeployJob(state, one));
  const writers = new Map<string, number>();
  for (const volume of related.flatMap((one) => traitsOf(one).volumes))
    writers.set(volume, (writers.get(volume) ?? 0) + 1);
  const members = related.filter((one) => traitsOf(one).volumes.some((volume) => writers.get(volume) === 1));
  const others = members.filter(({ id }) => id !== service.id);
  return members.length >= MIN_MEMBERS && others.length < members.length ? others : [];
}

/**
 * Returns the ids of the services that this one depends on, also through others. Within a cycle there is no
 * order, so it returns none.
 */
export function allDependencyIds(state: State, service: Service): Set<string> {
  const directOf = (id: string): string[] =>
    (state.services.get(id)?.dependsOn ?? []).flatMap((one) => serviceIdOf(state.table, one.service) ?? []);
  const found = new Set(directOf(service.id));
  for (const id of found) for (const next of directOf(id)) found.add(next);
  return found.has(service.id) ? new Set() : found;
}
