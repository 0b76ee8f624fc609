/** Says where the domains of a service may not work as its author expects. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { accessRuleOf, allLabelKeys, domainAccessLabelOf } from '../../base/formats/access.ts';
import { DEFAULT_ROUTE_PORT_LABEL, DOMAIN_ACCESS_LABEL, DOMAINS_LABEL } from '../../base/formats/labels.ts';
import { type DomainRoute, routeKey, routeText } from '../../base/formats/route.ts';
import { mayServeHttp } from '../../base/formats/web-port.ts';
import type { State } from '../../base/state.ts';
import { declaredRoutes, defaultRoutePort, routesOf } from '../../model/services/routes.ts';
import { accessBypassNotes, stillProtectedNotes } from '../../network/domains/access/notes.ts';
import { bypassablePaths } from '../../network/domains/access/ruled-routes.ts';
import { cloudflareDepthNotes } from '../../network/domains/zones/deep-names.ts';
import { newlyPublicDomain } from '../guards/access-rules.ts';
import { type Change, type ChangeStep, specsAfterChange, untouchedServices } from '../guards/change.ts';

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

export function ignoredTraefikAuthNotes(_state: State, spec: ServiceSpec): string[] {
  const label = allLabelKeys(spec).find((key) =>
    /^traefik\..*\.(basicauth|forwardauth|ip(allow|white)list)\./i.test(key),
  );
  const lock = accessRuleOf(spec);
  const where = lock?.only ? ` outside ${lock.only.join(' ')}` : '';
  return label && (!lock || lock.only) && routesOf(spec).length > 0
    ? [
        `the domains of ${spec.Name} are open to everybody${where}, since shoal's proxy does not apply ${label}: see \`shoal access\``,
      ]
    : [];
}

export function deepSubdomainNotes(state: State, { held, spec }: ChangeStep): string[] {
  const old = held ? routesOf(held.spec).map(({ name }) => name) : [];
  return routesOf(spec).flatMap(({ name }) => (old.includes(name) ? [] : cloudflareDepthNotes(state, name)));
}

export const stillPrivateNotes = (state: State, spec: ServiceSpec): string[] =>
  stillProtectedNotes(state, spec, domainAccessLabelOf(spec));

/** Names the public addresses at which anyone can reach content that is private under another domain. */
export function pathBypassNotes(state: State, change: Change): string[] {
  const changed = change.services.map(({ spec }) => spec);
  const ofPaths = bypassablePaths(state, specsAfterChange(state, change))
    .filter(({ spec, closed }) => changed.includes(spec) || changed.includes(closed.spec))
    .map(
      ({ open, spec, closed, rule }) =>
        `anyone can visit ${open}, although ${routeKey(closed)} is private: give ${spec.Name} the label \`${DOMAIN_ACCESS_LABEL}: ${rule}, only ${closed.path}\`, or add that address to its ${DOMAINS_LABEL} if it should be open`,
    );
  const ofNames = change.services
    .filter(({ spec }) => accessRuleOf(spec)?.only)
    .flatMap((step) => newlyPublicDomain(state, step) ?? [])
    .map(
      (name) =>
        `anyone can visit ${name} outside the paths of 'only', although its service was private so far: \`shoal access set RULE --domain '${name}'\` protects all paths`,
    );
  return [...new Set([...ofPaths, ...ofNames])];
}

export function portBypassNotes(state: State, change: Change): string[] {
  const deployed = change.services.map(({ spec }) => spec);
  const others = untouchedServices(state, change).map(({ spec }) => spec);
  return accessBypassNotes(state, deployed, others);
}
