/** Adds domains to services and removes them. Refuses a domain that another service has (rule E4). */

import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import {
  clash,
  defaultPort,
  domainsOf,
  exposedRoutes,
  givenRoutes,
  routesOf,
  writtenLabels,
  writtenRoutes,
} from '../domains/routes.ts';
import { checkStored } from '../services/check.ts';
import { findService, isFailure, notFound } from '../services/find.ts';
import { hasNoNetwork } from '../services/options/network-mode.ts';
import { type Service, sharedPortsOf } from '../services/read.ts';
import { writeLabel } from '../services/write.ts';
import { failure } from '../shared/errors.ts';
import { DEFAULT_PORT_LABEL, DOMAINS_LABEL, EXPOSED_LABEL } from '../shared/labels.ts';
import { type Route, readRoutes, routeKey, routeText } from '../shared/route.ts';
import type { State } from '../state.ts';
import { withDefaultPort } from './default-port.ts';

const labelOf = (routes: readonly Route[]): string => routes.map(routeText).join(', ');

const withLabel = (spec: ServiceSpec, label: string): ServiceSpec => ({
  ...spec,
  Labels: { ...spec.Labels, [EXPOSED_LABEL]: label },
});

/** Keeps the domains of `shoal expose` in a specification that comes from a file. */
export function withExposed(held: ServiceSpec, given: ServiceSpec): ServiceSpec {
  const label = held.Labels?.[EXPOSED_LABEL];
  return label === undefined ? given : withLabel(given, label);
}

/** Warns when a deploy moves a domain to another port. Versions that ignored `expose` used port 80, which may have been right. */
export function routeNotes(held: ServiceSpec, spec: ServiceSpec): string[] {
  const [before, port] = [defaultPort(held), defaultPort(spec)];
  const keys = new Set(routesOf(held).flatMap((route) => (route.port === before ? routeKey(route) : [])));
  const moved = givenRoutes(spec).find(
    (one) => one.port === null && !one.redirect && keys.has(routeKey(one)),
  );
  if (!moved || before === port || spec.Labels?.[DEFAULT_PORT_LABEL] === undefined) return [];
  const kept = routeText({ ...moved, port: before });
  return [
    `${routeKey(moved)} now leads to port ${port} of \`expose\`; to keep port ${before}, write ${kept}`,
  ];
}

const inFile = (route: Route, { name }: Service): Failure =>
  failure(
    'BAD_REQUEST',
    `${route.name}${route.path} stands in the label ${DOMAINS_LABEL} of ${name}: change it in the compose file, and deploy again`,
  );

export function expose(
  state: State,
  name: string,
  routes: Route[],
): { service: string; routes: string[] } | Failure {
  const service = findService(state, name);
  if (isFailure(service)) return service;
  const keys = new Set(routes.map(routeKey));
  const written = writtenRoutes(service.spec).find((route) => keys.has(routeKey(route)));
  if (written) return inFile(written, service);
  const label = labelOf([
    ...exposedRoutes(service.spec).filter((one) => !keys.has(routeKey(one))),
    ...routes,
  ]);
  const spec = withDefaultPort(service.spec, withLabel(service.spec, label));
  if ('why' in checkStored(spec))
    return failure(
      'BAD_REQUEST',
      `the domains of ${service.name} would have over 4096 characters together: use a wildcard`,
    );
  const refusal = refuseNames(state, [spec]);
  if (refusal) return refusal;
  writeLabel(state, service.id, EXPOSED_LABEL, label);
  const port = spec.Labels?.[DEFAULT_PORT_LABEL];
  if (port !== service.spec.Labels?.[DEFAULT_PORT_LABEL])
    writeLabel(state, service.id, DEFAULT_PORT_LABEL, port ?? null);
  return { service: service.name, routes: routes.map(routeText) };
}

/** A domain without a path stands for all its paths, and for the redirects to it. */
const covers = (named: Route, route: Route): boolean =>
  named.path === '' ? [route.name, route.redirect].includes(named.name) : routeKey(named) === routeKey(route);

export function unexpose(state: State, named: Route[]): { removed: string[] } | Failure {
  const services = [...state.services.values()];
  for (const one of named) {
    const isCovered = (route: Route): boolean => covers(one, route);
    if (services.some(({ spec }) => exposedRoutes(spec).some(isCovered))) continue;
    const holder = services.find(({ spec }) => writtenRoutes(spec).some(isCovered));
    if (holder) return inFile(one, holder);
    const known = domainsOf(state).flatMap(({ routes }) => routes.map(routeKey));
    return notFound('domain', routeKey(one), new Set(known));
  }
  const removed = services.flatMap(({ id, spec }) => {
    const { gone = [], kept = [] } = Object.groupBy(exposedRoutes(spec), (route) =>
      named.some((one) => covers(one, route)) ? 'gone' : 'kept',
    );
    if (gone.length > 0) writeLabel(state, id, EXPOSED_LABEL, labelOf(kept) || null);
    return gone.map(routeText);
  });
  return { removed };
}

/** Returns why these specifications cannot have their domains, or null. `pruned`: a stack whose other services are about to end. */
export function refuseNames(
  state: State,
  specs: readonly ServiceSpec[],
  pruned: string | null = null,
): Failure | null {
  const given = new Set(specs.map(({ Name }) => Name));
  const others = [...state.services.values()]
    .filter(({ ownName, stack }) => !given.has(ownName) && (pruned === null || stack !== pruned))
    .map(({ spec }) => spec);
  const all = [...others, ...specs];
  for (const spec of specs) {
    const fault = labelFault(spec) ?? takenName(spec, all) ?? takenPort(spec, all);
    if (fault !== null) return failure('BAD_SPEC', `service ${spec.Name}: ${fault}`);
  }
  return null;
}

function labelFault(spec: ServiceSpec): string | null {
  for (const label of [writtenLabels(spec).join(), spec.Labels?.[EXPOSED_LABEL] ?? '']) {
    const routes = readRoutes(label);
    if ('why' in routes) return `label ${DOMAINS_LABEL}: ${routes.why}`;
    const twice = routes.find((one) =>
      routes.some((other) => routeKey(one) === routeKey(other) && routeText(one) !== routeText(other)),
    );
    if (twice) return `${routeKey(twice)} is given twice, with different settings: keep one`;
  }
  if (!hasNoNetwork(spec) || routesOf(spec).length === 0) return null;
  return 'no request can reach it with network_mode: none; remove that, or its domains';
}

function takenName(spec: ServiceSpec, all: readonly ServiceSpec[]): string | null {
  const own = routesOf(spec);
  for (const holder of own.length > 0 ? all : [])
    for (const held of holder === spec ? own : routesOf(holder)) {
      const route = own.find((one) => one !== held && clash(one, held));
      if (!route) continue;
      return routeKey(route) === routeKey(held)
        ? `${routeKey(route)} belongs to service ${holder.Name}: take it away there first, or choose another name or path`
        : `service ${holder.Name} has ${route.name} ${held.isPlain ? 'without' : 'with'} HTTPS: use HTTPS for all paths of a domain, or for none`;
    }
  return null;
}

const proxyPortOf = (spec: ServiceSpec): number | undefined =>
  sharedPortsOf(spec).find(
    ({ PublishedPort, Protocol }) => PublishedPort === 443 || (PublishedPort === 80 && Protocol !== 'udp'),
  )?.PublishedPort;

/** The proxies need ports 80 and 443, so no service can have them on every host while there are domains. */
function takenPort(spec: ServiceSpec, all: readonly ServiceSpec[]): string | null {
  const port = proxyPortOf(spec);
  const [named] = port === undefined ? [] : all.flatMap(routesOf);
  if (named)
    return `port ${port} is needed for domains such as ${named.name}: remove it from \`ports\`, since a domain needs no published port`;
  const holder = routesOf(spec).length > 0 && all.find((one) => proxyPortOf(one) !== undefined);
  return holder
    ? `domains need port ${proxyPortOf(holder)}, which belongs to service ${holder.Name}: deploy that with another port first`
    : null;
}
