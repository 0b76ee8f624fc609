/**
 * Tells which port numbers the mesh has chosen. Docker's clients find these in `Endpoint`, and not in `Spec`.
 */

import type { PortConfig, ServiceSpec } from '../../base/contract/spec.ts';
import { CHOSEN_PORTS_LABEL } from '../../base/formats/labels.ts';
import { portsOf } from './parts.ts';

/** Swarm chooses ports from this number on. */
export const FIRST_AUTO_ASSIGNED_PORT = 30_000;

export function autoAssignedPortsOf(spec: ServiceSpec): PortConfig[] {
  const numbers = spec.Labels?.[CHOSEN_PORTS_LABEL]?.split(',') ?? [];
  return portsOf(spec).filter(({ PublishedPort }) => numbers.includes(String(PublishedPort)));
}

/** Gives a specification these ports, and records the ones with a `chosen` number. */
export function withPorts(
  spec: ServiceSpec,
  Ports: PortConfig[],
  chosen: readonly PortConfig[],
): ServiceSpec {
  const { [CHOSEN_PORTS_LABEL]: _before, ...others } = spec.Labels ?? {};
  const numbers = chosen.map(({ PublishedPort }) => PublishedPort).sort();
  const Labels = numbers.length > 0 ? { ...others, [CHOSEN_PORTS_LABEL]: numbers.join() } : others;
  return { ...spec, Labels, EndpointSpec: { ...spec.EndpointSpec, Ports } };
}

/** Returns the specification as it was given. */
export function withoutAutoAssignedPorts(spec: ServiceSpec): ServiceSpec {
  if (spec.Labels?.[CHOSEN_PORTS_LABEL] === undefined) return spec;
  const chosen = autoAssignedPortsOf(spec);
  const given = portsOf(spec).map((port) => {
    const { PublishedPort: _number, ...open } = port;
    return chosen.includes(port) ? open : port;
  });
  return withPorts(spec, given, []);
}
