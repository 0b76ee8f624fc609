/** Checks what services wait for before they start (rules C25, C40). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { question } from '../../base/failures/consent.ts';
import { failure } from '../../base/failures/errors.ts';
import { findDependencyCycle, readDependsOn } from '../../base/formats/depends-on.ts';
import { DEPENDS_ON_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { type ContainerJoin, containerJoins } from '../../model/services/options/joins.ts';
import { declaredDependencies } from '../../model/services/parts.ts';
import { isOneOff, isStopped, type Service } from '../../model/services/read.ts';
import type { Change, GuardFault } from './change.ts';
import { unprefixedFaultsPerService, untouchedServices } from './change.ts';

/** Finds services that depend on an unknown one, or that wait for each other in a cycle. */
export function startOrderGuard(state: State, change: Change): GuardFault[] {
  const specs = change.services.map(({ spec }) => spec);
  const present = [...state.services.values()].map(({ spec }) => spec);
  const all = new Map([...present, ...specs].map((spec) => [spec.Name, spec]));
  const faults = unprefixedFaultsPerService(change, ({ spec }) => faultsOf(spec, all, change));
  const names = specs.map(({ Name }) => Name);
  const circle = findDependencyCycle(names, (name) => awaitedBy(all.get(name)));
  if (!circle) return faults;
  return [...faults, failure('BAD_SPEC', `services depend on each other in a cycle: ${circle.join(' -> ')}`)];
}

function faultsOf(
  { Name, Labels }: ServiceSpec,
  all: ReadonlyMap<string, ServiceSpec>,
  { idle = [] }: Change,
): string[] {
  const text = Labels?.[DEPENDS_ON_LABEL];
  const dependsOn = text === undefined ? [] : readDependsOn(text);
  if (!dependsOn)
    return [
      `service ${Name}: label ${DEPENDS_ON_LABEL}: expected a list such as db:service_healthy, found '${text}'`,
    ];
  const unknown = dependsOn.filter(
    ({ service, required }) => required && !all.has(service) && !idle.includes(service),
  );
  return unknown.map(({ service }) => `service ${Name} depends on ${service}, which does not exist`);
}

const PARTS: Record<ContainerJoin['part'], string> = {
  network: 'network',
  pid: 'processes',
  ipc: 'shared memory',
  volumes: 'volumes',
};

/** Finds sidecars that stay, although the change removes the service whose container they use. */
export function abandonedSidecarGuard(state: State, change: Change): GuardFault[] {
  const { services, removed = [] } = change;
  if (removed.length === 0) return [];
  const others = untouchedServices(state, change).filter((one) => !isOneOff(one) && !isStopped(one));
  return [...others, ...services].flatMap(({ spec }) => {
    const join = containerJoins(spec).find(({ service }) => removed.some(({ name }) => name === service));
    if (!join) return [];
    const why = `${spec.Name} uses the ${PARTS[join.part]} of ${join.service}, and cannot start again without it`;
    return { ...failure('BAD_SPEC', why), service: spec.Name };
  });
}

/** Confirms that the removal of a service leaves its sidecars behind, and nothing else. */
export const sidecarConfirmation = (state: State, removed: Service): string =>
  abandonedSidecarGuard(state, { origin: 'remove', services: [], removed: [removed] })
    .map(
      ({ service = '', message }) => question('start-order', { type: 'service', name: service }, message).id,
    )
    .join();

/**
 * Returns the services that must run first: the `depends_on` targets, and the services whose network,
 * processes or volumes this one uses.
 */
const awaitedBy = (spec: ServiceSpec | undefined): string[] =>
  spec ? [...declaredDependencies(spec), ...containerJoins(spec)].map(({ service }) => service) : [];
