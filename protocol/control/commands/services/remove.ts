/** Removes services, or all of a stack. The data of their volumes stays. */

import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { State } from '../../../base/state.ts';
import { findService, findStack, isFailure } from '../../../model/services/find.ts';
import type { Service } from '../../../model/services/read.ts';
import { volumesLeftBy, volumesOutside } from '../../../views/queries/volumes.ts';
import { applyChange } from '../../change/apply.ts';
import { forgetStacks } from './stack-records.ts';

export function removeServices(state: State, names: string[]): { removed: string[] } | Failure {
  const services: Service[] = [];
  for (const name of names) {
    const service = findService(state, name);
    if (isFailure(service)) return isFailure(findStack(state, name)) ? service : stackRefusal(name);
    services.push(service);
  }
  return remove(state, services);
}

/** Asks for `--stack` instead of removing a whole stack by mistake, since a removal cannot be undone. */
const stackRefusal = (name: string): Failure =>
  failure('NOT_FOUND', `${name} is a stack: \`shoal stack rm ${name}\` removes all of it`);

export function removeStack(state: State, stack: string): { removed: string[] } | Failure {
  const services = findStack(state, stack);
  return isFailure(services) ? services : remove(state, services);
}

function remove(
  state: State,
  services: Service[],
): { removed: string[]; volumes: string[]; outside?: string[] } | Failure {
  const volumes = volumesLeftBy(state, services);
  const outside = volumesOutside(state, volumes);
  const applied = applyChange(state, { origin: 'remove', services: [], removed: services });
  if (isFailure(applied)) return applied;
  forgetStacks(state, services);
  return {
    removed: services.map((service) => service.name),
    volumes,
    ...(outside.length > 0 && { outside }),
  };
}
