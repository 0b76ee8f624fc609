/** Reads and removes the addresses of a release: its ports on every host, such as `8080/tcp`, and its domains with their paths. */

import type { PortConfig, ServiceSpec } from '../../base/contract/spec.ts';
import { DOMAINS_LABEL, EXPOSED_LABEL } from '../../base/formats/labels.ts';
import { routeKey, routeText } from '../../base/formats/route.ts';
import { portsOf, sharedPortsOf } from './parts.ts';
import { routesIn, routesOf } from './routes.ts';

export const portKey = ({ PublishedPort = 0, Protocol = 'tcp' }: PortConfig): string =>
  `${PublishedPort}/${Protocol}`;

/** Returns the container port behind each address. */
export const containerPortsOf = (spec: ServiceSpec): Map<string, number> =>
  new Map([
    ...sharedPortsOf(spec).map((port) => [portKey(port), port.TargetPort] as const),
    ...routesOf(spec).map((route) => [routeKey(route), route.port] as const),
  ]);

export const publishedAddresses = (spec: ServiceSpec): string[] => [...containerPortsOf(spec).keys()];

export function withoutAddresses(spec: ServiceSpec, gone: readonly string[]): ServiceSpec {
  if (!publishedAddresses(spec).some((address) => gone.includes(address))) return spec;
  const Ports = portsOf(spec).filter((port) => port.PublishMode === 'host' || !gone.includes(portKey(port)));
  const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec };
  if (ContainerSpec.Labels) ContainerSpec.Labels = withoutRoutes(ContainerSpec.Labels, gone);
  return {
    ...spec,
    Labels: withoutRoutes(spec.Labels ?? {}, gone),
    TaskTemplate: { ...spec.TaskTemplate, ContainerSpec },
    EndpointSpec: { ...spec.EndpointSpec, Ports },
  };
}

function withoutRoutes(labels: Record<string, string>, gone: readonly string[]): Record<string, string> {
  const others = { ...labels };
  for (const key of [DOMAINS_LABEL, EXPOSED_LABEL]) {
    const routes = routesIn(labels[key]);
    const left = routes.filter((route) => !gone.includes(routeKey(route)));
    if (left.length === routes.length) continue;
    if (left.length > 0) others[key] = left.map(routeText).join(', ');
    else delete others[key];
  }
  return others;
}
