/** Checks what services wait for before they start (rules C25, C40). */

import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { joinsOf } from '../services/options/joins.ts';
import { findCircle, readDependsOn } from '../shared/depends-on.ts';
import { failure } from '../shared/errors.ts';
import { DEPENDS_ON_LABEL } from '../shared/labels.ts';
import type { State } from '../state.ts';

/** Refuses services that depend on an unknown one, or that wait for each other in a circle. */
export function refuseOrder(state: State, specs: readonly ServiceSpec[]): Failure | null {
  const held = [...state.services.values()].map(({ ownName, spec }) => [ownName, spec] as const);
  const all = new Map([...held, ...specs.map((spec) => [spec.Name, spec] as const)]);
  for (const spec of specs) {
    const fault = faultOf(spec, all);
    if (fault !== null) return failure('BAD_SPEC', `service ${spec.Name}${fault}`);
  }
  const names = specs.map(({ Name }) => Name);
  const circle = findCircle(names, (name) => awaitedBy(all.get(name)));
  return circle && failure('BAD_SPEC', `services depend on each other in a circle: ${circle.join(' -> ')}`);
}

function faultOf({ Labels }: ServiceSpec, all: ReadonlyMap<string, ServiceSpec>): string | null {
  const text = Labels?.[DEPENDS_ON_LABEL];
  const dependsOn = text === undefined ? [] : readDependsOn(text);
  if (!dependsOn)
    return `: label ${DEPENDS_ON_LABEL}: expected a list such as db:service_healthy, found '${text}'`;
  const unknown = dependsOn.find(({ service, required }) => required && !all.has(service));
  return unknown ? ` depends on ${unknown.service}, which does not exist` : null;
}

/**
 * Returns the services that must run first: the `depends_on` targets, and the services whose network,
 * processes or volumes this one uses.
 */
const awaitedBy = (spec: ServiceSpec | undefined): string[] =>
  spec
    ? [...(readDependsOn(spec.Labels?.[DEPENDS_ON_LABEL] ?? '') ?? []), ...joinsOf(spec)].map(
        ({ service }) => service,
      )
    : [];
