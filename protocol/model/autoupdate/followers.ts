/** Finds the services that an automatic update changes, and the order among them. */
import type { Dependency } from '../../base/contract/services.ts';
import type { State } from '../../base/state.ts';
import { type Service, serviceIdOf } from '../services/read.ts';

/** Returns the other services that restart after these, by `restart: true` in `depends_on` (rule C26). */
export function restartingDependants({ services }: State, updated: readonly Service[]): Service[] {
  const all = new Set(updated);
  for (const { name } of all)
    for (const other of services.values())
      if (other.dependsOn.some(({ service, restart }) => restart && service === name)) all.add(other);
  return [...all].slice(updated.length);
}

/** Lists the dependencies of a service among `names`, also those that it has by way of other services. */
export function dependenciesAmong(state: State, service: Service, names: ReadonlySet<string>): Dependency[] {
  const seen = new Map(service.dependsOn.map((one) => [one.service, one]));
  for (const { service: name, required } of seen.values()) {
    const between = names.has(name) ? undefined : state.services.get(serviceIdOf(state.table, name) ?? '');
    for (const one of between?.dependsOn ?? [])
      if (!seen.has(one.service)) seen.set(one.service, { ...one, required: required && one.required });
  }
  return [...seen.values()].filter((one) => names.has(one.service) && one.service !== service.name);
}
