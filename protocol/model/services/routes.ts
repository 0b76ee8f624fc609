/** Reads the domains of one specification, with their container ports and proxy options. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import {
  PROXY_OPTIONS,
  type ProxyOption,
  readProxyOptions,
  serviceOrTaskLabel,
} from '../../base/formats/access.ts';
import {
  ADDED_PROXY_OPTIONS_LABEL,
  ADDED_ROUTES_LABEL,
  DEFAULT_ROUTE_PORT_LABEL,
  DOMAINS_LABEL,
  ONE_OFF_LABEL,
  PROXY_OPTIONS_LABEL,
} from '../../base/formats/labels.ts';
import {
  type DomainRoute,
  HTTP_PORT,
  isPortText,
  readDomainRoutes,
  routeKey,
} from '../../base/formats/route.ts';
import { mayServeHttp } from '../../base/formats/web-port.ts';
import { portsOf } from './parts.ts';

/** The labels with routes that a compose file can write. */
export const routeLabelsFromCompose = ({ Labels, TaskTemplate }: ServiceSpec): string[] =>
  [Labels?.[DOMAINS_LABEL], TaskTemplate.ContainerSpec.Labels?.[DOMAINS_LABEL]].flatMap((text) => text ?? []);

/** Older versions have stored any text in these labels, so an unreadable one counts as empty. */
export function routesInLabel(label: string | undefined): DomainRoute[] {
  const routes = label ? readDomainRoutes(label) : [];
  return 'why' in routes ? [] : routes;
}

export const routesFromCompose = (spec: ServiceSpec): DomainRoute[] =>
  routeLabelsFromCompose(spec).flatMap(routesInLabel);
export const routesFromCommand = (spec: ServiceSpec): DomainRoute[] =>
  routesInLabel(spec.Labels?.[ADDED_ROUTES_LABEL]);

/**
 * A route in the file wins over one of `shoal domain add`. A command of `shoal run` has the labels of its
 * service, but no routes.
 */
export function declaredRoutes(spec: ServiceSpec): DomainRoute[] {
  if (spec.TaskTemplate.ContainerSpec.Labels?.[ONE_OFF_LABEL] !== undefined) return [];
  const all = new Map(
    [...routesFromCommand(spec), ...routesFromCompose(spec)].map((one) => [routeKey(one), one]),
  );
  return [...all.values()];
}

export const routesOf = (spec: ServiceSpec): (DomainRoute & { port: number })[] =>
  declaredRoutes(spec).map((route) => ({ ...route, port: route.port ?? defaultRoutePort(spec) }));

/** The port of routes that name none. */
export function defaultRoutePort(spec: ServiceSpec): number {
  const published = portsOf(spec).find(({ Protocol }) => Protocol !== 'udp');
  const exposed = spec.Labels?.[DEFAULT_ROUTE_PORT_LABEL] ?? '';
  if (published && (mayServeHttp(published.TargetPort) || !isPortText(exposed))) return published.TargetPort;
  return isPortText(exposed) ? Number(exposed) : HTTP_PORT;
}

/** Ports of the containers that proxies send requests to. */
export const routedPorts = (spec: ServiceSpec): number[] => [
  ...new Set(routesOf(spec).flatMap(({ port, redirect }) => (redirect === null ? port : []))),
];

export const declaredProxyOptions = (spec: ServiceSpec) =>
  [serviceOrTaskLabel(spec, PROXY_OPTIONS_LABEL), spec.Labels?.[ADDED_PROXY_OPTIONS_LABEL]].flatMap((text) =>
    readProxyOptions(text),
  );

export function proxyOptionsOf(spec: ServiceSpec, route: DomainRoute): ProxyOption[] {
  const own = declaredProxyOptions(spec).filter((one) => (one.route ?? routeKey(route)) === routeKey(route));
  return PROXY_OPTIONS.filter((option) => own.some((one) => one.option === option));
}
