/**
 * Lists names that Docker's own resolver must not answer in a new container. It answers for the host names of
 * all containers on its network, whatever their stack and health, before it asks the mesh (rule N9).
 */

import type { State } from '../../base/state.ts';
import { activeAliasesOf } from '../../model/services/deferred.ts';
import { type Service, shortName } from '../../model/services/read.ts';
import { lowerCase } from './name.ts';

/** Most names: each is a line in the engine's description of the container. */
const MAX_NAMES = 1_000;

/**
 * Lists host names, and names and aliases of services, which are often host names too. Those of the service's
 * own stack come first.
 */
export function namesMaskedFromDocker(state: State, { stack }: Pick<Service, 'stack'>): string[] {
  const services = [...state.services.values()];
  const ordered = [
    ...services.filter((service) => service.stack === stack),
    ...services.filter((service) => service.stack !== stack),
  ];
  const names = ordered.flatMap((service) => [
    shortName(service),
    ...activeAliasesOf(service),
    service.spec.TaskTemplate.ContainerSpec.Hostname ?? shortName(service),
  ]);
  // A stored specification may have any value as its host name, and Docker starts no container whose link has
  // a colon.
  return [
    ...new Set(names.filter((name) => typeof name === 'string' && !name.includes(':')).map(lowerCase)),
  ].slice(0, MAX_NAMES);
}
