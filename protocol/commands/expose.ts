/** Adds domains to services and removes them. Refuses a domain that another service has (rule E4). */

import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { portsFault, proxyPortOf } from '../domains/ports.ts';
import {
  clash,
  consoleOf,
  defaultPort,
  domainsOf,
  exposedRoutes,
  givenRoutes,
  routesOf,
  writtenLabels,
  writtenRoutes,
} from '../domains/routes.ts';
import type { Command } from '../input.ts';
import { checkStored } from '../services/check.ts';
import { findService, isFailure, notFound } from '../services/find.ts';
import { hasNoNetwork } from '../services/options/network-mode.ts';
import type { Service } from '../services/read.ts';
import { withLabels, writeLabels } from '../services/write.ts';
import { readOptions, unlessPublic, writtenLabel } from '../shared/access.ts';
import { failure } from '../shared/errors.ts';
import {
  ACCESS_LABEL,
  DEFAULT_PORT_LABEL,
  DOMAINS_LABEL,
  EXPOSED_LABEL,
  EXPOSED_OPTIONS_LABEL,
  LOCK_LABEL,
} from '../shared/labels.ts';
import { type Route, readRoutes, routeKey, routeText } from '../shared/route.ts';
import type { State } from '../state.ts';
import { withDefaultPort } from './default-port.ts';
import { refuseLocks } from './locks.ts';

/** Replaces the routes of `shoal expose` that `isGone` names by `added`, with these options. */
function withRoutes(
  spec: ServiceSpec,
  isGone: (route: Route) => boolean,
  added: Route[] = [],
  options: string[] = [],
): ServiceSpec {
  const kept = exposedRoutes(spec).filter((route) => !isGone(route));
  const all = [
    ...readOptions(spec.Labels?.[EXPOSED_OPTIONS_LABEL]).filter(({ route }) =>
      kept.some((one) => routeKey(one) === route),
    ),
    ...added.flatMap((one) =>
      one.redirect ? [] : options.map((option) => ({ option, route: routeKey(one) })),
    ),
  ];
  return withLabels(spec, {
    [EXPOSED_LABEL]: [...kept, ...added].map(routeText).join(', ') || undefined,
    [EXPOSED_OPTIONS_LABEL]: all.map(({ option, route }) => `${option}=${route}`).join(', ') || undefined,
  });
}

/** Keeps what `shoal expose` has set in a specification that comes from a file. */
export function withExposed({ Labels = {} }: ServiceSpec, given: ServiceSpec): ServiceSpec {
  const keys = [EXPOSED_LABEL, EXPOSED_OPTIONS_LABEL].filter((key) => key in Labels);
  return keys.length === 0
    ? given
    : withLabels(given, Object.fromEntries(keys.map((key) => [key, Labels[key]])));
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
  { service: name, routes, access, options }: Extract<Command, { command: 'expose' }>,
): { service: string; routes: string[]; notes?: string[] } | Failure {
  const service = findService(state, name);
  if (isFailure(service)) return service;
  const keys = new Set(routes.map(routeKey));
  const written = writtenRoutes(service.spec).find((route) => keys.has(routeKey(route)));
  if (written) return inFile(written, service);
  const isInFile =
    writtenLabel(service.spec, ACCESS_LABEL) ??
    service.spec.TaskTemplate.ContainerSpec.Labels?.[DOMAINS_LABEL];
  if (access !== undefined && isInFile !== undefined)
    return failure(
      'BAD_REQUEST',
      `the compose file decides who reaches ${service.name}: write \`${ACCESS_LABEL}: ${access}\` there, and deploy again`,
    );
  const routed = withRoutes(service.spec, (one) => keys.has(routeKey(one)), routes, options);
  const spec = withDefaultPort(
    service.spec,
    access === undefined ? routed : withLabels(routed, { [LOCK_LABEL]: unlessPublic(access) }),
  );
  if ('why' in checkStored(spec))
    return failure(
      'BAD_REQUEST',
      `the domains of ${service.name} would have over 4096 characters together: use a wildcard`,
    );
  const refusal = refuseNames(state, [spec]) ?? refuseLocks(state, [spec], access !== undefined);
  if (refusal) return refusal;
  writeLabels(state, service.id, spec);
  const note = `the compose file has a domain of ${service.name}: write \`${ACCESS_LABEL}: ${access}\` there too, or a deploy after \`shoal rm\` leaves it open`;
  const isOfFile = unlessPublic(access) !== undefined && writtenRoutes(spec).length > 0;
  return { service: service.name, routes: routes.map(routeText), ...(isOfFile && { notes: [note] }) };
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
    const isGone = (route: Route): boolean => named.some((one) => covers(one, route));
    const gone = exposedRoutes(spec).filter(isGone);
    if (gone.length > 0) writeLabels(state, id, withRoutes(spec, isGone));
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
    const fault = labelFault(spec) ?? takenName(spec, all) ?? takenPort(state, spec, all);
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

function takenPort(state: State, spec: ServiceSpec, all: readonly ServiceSpec[]): string | null {
  const port = proxyPortOf(spec);
  const named = port !== undefined && (all.flatMap(routesOf)[0]?.name ?? consoleOf(state)?.domain);
  if (named)
    return `port ${port} is needed for domains such as ${named}: remove it from \`ports\`, since a domain needs no published port`;
  return routesOf(spec).length > 0 ? portsFault(all) : null;
}
