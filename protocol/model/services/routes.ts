/** Reads the domains of one specification, with their container ports and proxy options. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { PROXY_OPTIONS, type ProxyOption, readOptions, writtenLabel } from '../../base/formats/access.ts';
import {
  DEFAULT_PORT_LABEL,
  DOMAINS_LABEL,
  EXPOSED_LABEL,
  EXPOSED_OPTIONS_LABEL,
  ONE_OFF_LABEL,
  OPTIONS_LABEL,
} from '../../base/formats/labels.ts';
import { HTTP_PORT, isPortText, type Route, readRoutes, routeKey } from '../../base/formats/route.ts';
import { mayServeHttp } from '../../base/formats/web-port.ts';
import { portsOf } from './parts.ts';

/** The labels with routes that a compose file can write. */
export const writtenLabels = ({ Labels, TaskTemplate }: ServiceSpec): string[] =>
  [Labels?.[DOMAINS_LABEL], TaskTemplate.ContainerSpec.Labels?.[DOMAINS_LABEL]].flatMap((text) => text ?? []);

/** Older versions have stored any text in these labels, so an unreadable one counts as empty. */
export function routesIn(label: string | undefined): Route[] {
  const routes = label ? readRoutes(label) : [];
  return 'why' in routes ? [] : routes;
}

export const writtenRoutes = (spec: ServiceSpec): Route[] => writtenLabels(spec).flatMap(routesIn);
export const exposedRoutes = (spec: ServiceSpec): Route[] => routesIn(spec.Labels?.[EXPOSED_LABEL]);

/** A route in the file wins over one of `shoal domain add`. A command of `shoal run` has the labels of its service, but no routes. */
export function givenRoutes(spec: ServiceSpec): Route[] {
  if (spec.TaskTemplate.ContainerSpec.Labels?.[ONE_OFF_LABEL] !== undefined) return [];
  const all = new Map([...exposedRoutes(spec), ...writtenRoutes(spec)].map((one) => [routeKey(one), one]));
  return [...all.values()];
}

export const routesOf = (spec: ServiceSpec): (Route & { port: number })[] =>
  givenRoutes(spec).map((route) => ({ ...route, port: route.port ?? defaultPort(spec) }));

/** The port of routes that name none. */
export function defaultPort(spec: ServiceSpec): number {
  const published = portsOf(spec).find(({ Protocol }) => Protocol !== 'udp');
  const exposed = spec.Labels?.[DEFAULT_PORT_LABEL] ?? '';
  if (published && (mayServeHttp(published.TargetPort) || !isPortText(exposed))) return published.TargetPort;
  return isPortText(exposed) ? Number(exposed) : HTTP_PORT;
}

/** Ports of the containers that proxies send requests to. */
export const routedPorts = (spec: ServiceSpec): number[] => [
  ...new Set(routesOf(spec).flatMap(({ port, redirect }) => (redirect === null ? port : []))),
];

export const givenOptions = (spec: ServiceSpec) =>
  [writtenLabel(spec, OPTIONS_LABEL), spec.Labels?.[EXPOSED_OPTIONS_LABEL]].flatMap((text) =>
    readOptions(text),
  );

export function optionsOf(spec: ServiceSpec, route: Route): ProxyOption[] {
  const own = givenOptions(spec).filter((one) => (one.route ?? routeKey(route)) === routeKey(route));
  return PROXY_OPTIONS.filter((option) => own.some((one) => one.option === option));
}
