/**
 * Reads and removes the addresses of a release: its ports on every host, such as `8080/tcp`, and its domains
 * with their paths.
 */

import type { PortConfig, ServiceSpec } from '../../base/contract/spec.ts';
import {
  ADDED_ROUTES_LABEL,
  DEFAULT_ROUTE_PORT_LABEL,
  DOMAINS_LABEL,
  INGRESS_PORTS_LABEL,
} from '../../base/formats/labels.ts';
import { type DomainRoute, routeKey, routeText } from '../../base/formats/route.ts';
import { ingressPortsOf, portsOf } from './parts.ts';
import { defaultRoutePort, routesInLabel, routesOf } from './routes.ts';

export const portKey = ({ PublishedPort = 0, Protocol = 'tcp' }: PortConfig): string =>
  `${PublishedPort}/${Protocol}`;

/** True if outside clients reach this port only on the hosts where the service belongs (rule E1). */
export const isPortConfined = ({ Labels }: ServiceSpec, port: PortConfig): boolean =>
  Labels?.[INGRESS_PORTS_LABEL]?.split(',').includes(portKey(port)) === false;

/** Returns the container port behind each address. */
export const containerPortsByAddress = (spec: ServiceSpec): Map<string, number> =>
  new Map([
    ...ingressPortsOf(spec).map((port) => [portKey(port), port.TargetPort] as const),
    ...routesOf(spec).map((route) => [routeKey(route), route.port] as const),
  ]);

/**
 * Like `containerPortsByAddress`, but without UDP and redirects, and with the ports that open only on the
 * task's own host.
 */
export function tcpPortsByAddress(spec: ServiceSpec): Map<string, number> {
  const ports = portsOf(spec).filter(({ Protocol }) => Protocol !== 'udp');
  const routes = routesOf(spec).filter(({ redirect }) => redirect === null);
  // A port whose number Docker chooses is known only by its target.
  const addressOf = (port: PortConfig) => (port.PublishedPort ? portKey(port) : `:${port.TargetPort}`);
  return new Map([
    ...ports.map((port) => [addressOf(port), port.TargetPort] as const),
    ...routes.map((route) => [routeKey(route), route.port] as const),
  ]);
}

export const publishedAddresses = (spec: ServiceSpec): string[] => [...containerPortsByAddress(spec).keys()];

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
  for (const key of [DOMAINS_LABEL, ADDED_ROUTES_LABEL]) {
    const routes = routesInLabel(labels[key]);
    const left = routes.filter((route) => !gone.includes(routeKey(route)));
    if (left.length === routes.length) continue;
    if (left.length > 0) others[key] = left.map(routeText).join(', ');
    else delete others[key];
  }
  return others;
}

/** The proxy needs these ports on every host. */
export const isProxyPort = (port: number | undefined, protocol = 'tcp'): boolean =>
  port === 443 || (port === 80 && protocol === 'tcp');

/** Writes routes as the label of a service has them, each with its port. */
export const routesLabel = (routes: readonly DomainRoute[]): string =>
  routes.map((route) => routeText(route.redirect ? { ...route, port: null } : route)).join(', ');

/** Adds the ports and routes that the specification lacks. */
export function withPortsAndRoutes(
  spec: ServiceSpec,
  ports: readonly PortConfig[],
  routes: readonly DomainRoute[],
): ServiceSpec {
  const own = publishedAddresses(spec);
  const Ports = [...ports.filter((port) => !own.includes(portKey(port))), ...portsOf(spec)];
  const added = routes.filter((route) => !own.includes(routeKey(route)));
  const Labels = { ...spec.Labels };
  if (added.length > 0)
    Labels[DOMAINS_LABEL] = routesLabel([...routesInLabel(Labels[DOMAINS_LABEL]), ...added]);
  return { ...spec, Labels, EndpointSpec: { ...spec.EndpointSpec, Ports } };
}

/**
 * Removes these ports from those that are open on every host. A route that names no port keeps the container
 * port that it had.
 */
export function withoutIngressPorts(spec: ServiceSpec, closed: readonly PortConfig[]): ServiceSpec {
  if (closed.length === 0) return spec;
  const rest = withoutAddresses(spec, closed.map(portKey));
  const port = defaultRoutePort(spec);
  const Labels: Record<string, string> = { ...rest.Labels, [DEFAULT_ROUTE_PORT_LABEL]: String(port) };
  if (defaultRoutePort({ ...rest, Labels }) === port) return { ...rest, Labels };
  // A published port that stays outranks the label, so the routes must name their port.
  for (const label of [DOMAINS_LABEL, ADDED_ROUTES_LABEL]) {
    const routes = routesInLabel(Labels[label]).map((one) => ({ ...one, port: one.port ?? port }));
    if (routes.length > 0) Labels[label] = routesLabel(routes);
  }
  return { ...rest, Labels };
}

/** Lists the ports that lead to one of the `locked` container ports, and so bypass their access rule. */
export const portsBypassingRule = (spec: ServiceSpec, locked: readonly number[]): PortConfig[] =>
  ingressPortsOf(spec).filter(
    ({ Protocol, TargetPort }) => Protocol !== 'udp' && locked.includes(TargetPort),
  );
