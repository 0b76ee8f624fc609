/** Says where the domains of a service may not work as its author expects. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { domainAccessLabelOf } from '../../base/formats/access.ts';
import { DEFAULT_ROUTE_PORT_LABEL } from '../../base/formats/labels.ts';
import { type DomainRoute, routeKey, routeText } from '../../base/formats/route.ts';
import { mayServeHttp } from '../../base/formats/web-port.ts';
import type { State } from '../../base/state.ts';
import { declaredRoutes, defaultRoutePort, routesOf } from '../../model/services/routes.ts';
import { accessBypassNotes, stillProtectedNotes } from '../../network/domains/access/notes.ts';
import { type Change, type ChangeStep, untouchedServices } from '../guards/change.ts';

export const routeWithoutPort = (spec: ServiceSpec): DomainRoute | undefined =>
  declaredRoutes(spec).find(({ port, redirect }) => port === null && !redirect);

export function nonHttpDefaultPortNotes(_state: State, spec: ServiceSpec): string[] {
  const [route, port] = [routeWithoutPort(spec), defaultRoutePort(spec)];
  if (!route || mayServeHttp(port)) return [];
  const example = routeText({ ...route, port: 3000 });
  return [
    `${routeKey(route)} is routed to port ${port}, which rarely serves HTTP: write the port after the name, as in ${example}`,
  ];
}

/**
 * Warns when a deploy moves a domain to another port. Versions that ignored `expose` used port 80, which may
 * have been right.
 */
export function changedRoutePortNotes(_state: State, { held, spec }: ChangeStep): string[] {
  if (!held) return [];
  const [before, port] = [defaultRoutePort(held.spec), defaultRoutePort(spec)];
  const keys = new Set(
    routesOf(held.spec).flatMap((route) => (route.port === before ? routeKey(route) : [])),
  );
  const moved = declaredRoutes(spec).find(
    (one) => one.port === null && !one.redirect && keys.has(routeKey(one)),
  );
  if (!moved || before === port || spec.Labels?.[DEFAULT_ROUTE_PORT_LABEL] === undefined) return [];
  const kept = routeText({ ...moved, port: before });
  return [
    `${routeKey(moved)} is now routed to port ${port} of \`expose\`; to keep port ${before}, write ${kept}`,
  ];
}

export const stillPrivateNotes = (state: State, spec: ServiceSpec): string[] =>
  stillProtectedNotes(state, spec, domainAccessLabelOf(spec));

export function portBypassNotes(state: State, change: Change): string[] {
  const deployed = change.services.map(({ spec }) => spec);
  const others = untouchedServices(state, change).map(({ spec }) => spec);
  return accessBypassNotes(state, deployed, others);
}
