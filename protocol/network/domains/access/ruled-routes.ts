/** Tells which paths of a set of services are open to strangers (rule E17). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { AccessRule } from '../../../base/formats/access.ts';
import { type Route, routeKey } from '../../../base/formats/route.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { State } from '../../../base/state.ts';
import { routesOf } from '../../../model/services/routes.ts';
import { routeFor } from '../routes.ts';
import { accessRulesOver, domainAccessRules, servedRoutes } from './names.ts';
import { ownRuleOf, protects, serviceRuleAt } from './sites.ts';

export interface RuledRoute extends Route {
  spec: ServiceSpec;
  stack: string | null;
  lock: AccessRule | undefined;
}

/** The order of the services does not matter, even if a partition has given one route to two of them. */
export const ruledRoutes = (specs: readonly ServiceSpec[]): RuledRoute[] =>
  specs
    .toSorted((a, b) => (a.Name < b.Name ? -1 : 1))
    .flatMap((spec) =>
      routesOf(spec).map((route) => {
        const lock = ownRuleOf({ path: route.path, lock: serviceRuleAt(spec, route) });
        return { ...route, spec, stack: spec.Labels?.[STACK_LABEL] ?? null, lock };
      }),
    );

/** True if strangers can visit this path. `needed`: if the route has no rule of its own, only the domain's rule of this name counts. */
export function isOpenAt(
  state: State,
  route: RuledRoute | undefined,
  name: string,
  path: string,
  needed?: string,
): boolean {
  if (!route || route.redirect !== null || protects(route.lock, path)) return false;
  const ofName = accessRulesOver(domainAccessRules(state), name);
  return !ofName.some((one) => protects(one, path) && (route.lock || !needed || one.rule === needed));
}

/** Finds private paths that an open service of the same stack still serves under another of its names. That service may have the same pages. A path that it routes explicitly is open on purpose. */
export function bypassedPaths(state: State, specs: readonly ServiceSpec[]) {
  const all = ruledRoutes(specs);
  return all.flatMap((closed) => {
    const { path, lock, stack } = closed;
    if (!lock || path === '' || stack === null || !protects(lock, `${path}/*`)) return [];
    const others = all.filter(({ spec }) => spec !== closed.spec);
    const around = routeFor(others, closed.name, path);
    if (around?.stack !== stack) return [];
    const isBypass = ({ name }: Route): boolean => {
      const route = routeFor(all, name, path);
      return (
        route?.spec === around.spec && route.path.length < path.length && isOpenAt(state, route, name, path)
      );
    };
    return servedRoutes(around.spec)
      .filter(isBypass)
      .map(({ name }) => ({ open: routeKey({ name, path }), spec: around.spec, closed, rule: lock.rule }));
  });
}
