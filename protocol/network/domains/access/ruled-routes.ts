/** Tells which paths of a set of services are open to strangers (rule E17). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { AccessRule } from '../../../base/formats/access.ts';
import { type DomainRoute, routeKey } from '../../../base/formats/route.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { State } from '../../../base/state.ts';
import { routesOf } from '../../../model/services/routes.ts';
import { routeFor } from '../routes.ts';
import { accessRulesCovering, domainAccessRules, nonRedirectRoutes } from './names.ts';
import { ownRuleOf, protectsPath, serviceRuleAt } from './sites.ts';

export interface RouteWithRule extends DomainRoute {
  spec: ServiceSpec;
  stack: string | null;
  lock: AccessRule | undefined;
}

/** The order of the services does not matter, even if a partition has given one route to two of them. */
export const routesAndRules = (specs: readonly ServiceSpec[]): RouteWithRule[] =>
  specs
    .toSorted((a, b) => (a.Name < b.Name ? -1 : 1))
    .flatMap((spec) =>
      routesOf(spec).map((route) => {
        const lock = ownRuleOf({ path: route.path, lock: serviceRuleAt(spec, route) });
        return { ...route, spec, stack: spec.Labels?.[STACK_LABEL] ?? null, lock };
      }),
    );

/**
 * True if strangers can visit this path. `needed`: if the route has no rule of its own, only the domain's
 * rule of this name counts.
 */
export function isPathPublic(
  state: State,
  route: RouteWithRule | undefined,
  name: string,
  path: string,
  needed?: string,
): boolean {
  if (!route || route.redirect !== null || protectsPath(route.lock, path)) return false;
  const ofName = accessRulesCovering(domainAccessRules(state), name);
  return !ofName.some((one) => protectsPath(one, path) && (route.lock || !needed || one.rule === needed));
}

/**
 * Finds private paths that an open service of the same stack still serves under another of its names. That
 * service may have the same pages. A path that it routes explicitly is open on purpose.
 */
export function bypassablePaths(state: State, specs: readonly ServiceSpec[]) {
  const all = routesAndRules(specs);
  return all.flatMap((closed) => {
    const { path, lock, stack } = closed;
    if (!lock || path === '' || stack === null || !protectsPath(lock, `${path}/*`)) return [];
    const others = all.filter(({ spec }) => spec !== closed.spec);
    const around = routeFor(others, closed.name, path);
    if (around?.stack !== stack) return [];
    const isBypass = ({ name }: DomainRoute): boolean => {
      const route = routeFor(all, name, path);
      return (
        route?.spec === around.spec &&
        route.path.length < path.length &&
        isPathPublic(state, route, name, path)
      );
    };
    return nonRedirectRoutes(around.spec)
      .filter(isBypass)
      .map(({ name }) => ({ open: routeKey({ name, path }), spec: around.spec, closed, rule: lock.rule }));
  });
}
