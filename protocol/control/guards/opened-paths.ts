/** Finds private paths that lose their route, so that an open service would get their requests (rule E17). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { accessRuleText, unlessPublic } from '../../base/formats/access.ts';
import { baseName } from '../../base/formats/grants.ts';
import { routeKey } from '../../base/formats/route.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { hasDomainRule, servedRoutes } from '../../network/domains/access/names.ts';
import { routesOf } from '../../network/domains/routes.ts';
import { storedGrants } from '../../views/queries/grants.ts';
import { type Change, untouchedBy } from './change.ts';

/** `path` includes the domain. `heir` is the service that would get its requests; in the same stack, it may well have the same pages. */
export type OpenedPath = { stack: string | null; path: string; heir: string; isSameStack: boolean };

function privatePaths(state: State, { services, removed = [] }: Change) {
  const changed = [...removed, ...services.flatMap(({ held }) => held ?? [])];
  const served = changed
    .filter(({ spec }) => accessRuleText(spec) !== undefined)
    .flatMap(({ spec, stack }) =>
      servedRoutes(spec).map((route) => ({ stack, path: routeKey(route), isDropped: false })),
    );
  // Once a deployer has dropped a path, only its grant remembers that it was private.
  const stacks = services.map(({ spec }) => spec.Labels?.[STACK_LABEL]);
  const granted = storedGrants(state)
    .filter((grant) => stacks.includes(grant.stack) && unlessPublic(grant.access) !== undefined)
    .map((grant) => ({ stack: grant.stack, path: baseName(grant), isDropped: true }));
  return [...served, ...granted];
}

const routeFor = (specs: readonly ServiceSpec[], path: string) =>
  specs
    .flatMap((spec) => routesOf(spec).map((route) => ({ ...route, spec })))
    .filter((route) => `${path}/`.startsWith(`${routeKey(route)}/`))
    .sort((a, b) => b.path.length - a.path.length)[0];

/** Returns the open service that gets the requests of a path without a route of its own. */
export function openHeirOf(state: State, specs: readonly ServiceSpec[], path: string): ServiceSpec | null {
  const route = routeFor(specs, path);
  if (!route || routeKey(route) === path || route.redirect !== null) return null;
  return accessRuleText(route.spec) === undefined && !hasDomainRule(state, route.name) ? route.spec : null;
}

export function openedPaths(state: State, change: Change): OpenedPath[] {
  const after = [...untouchedBy(state, change), ...change.services].map(({ spec }) => spec);
  return privatePaths(state, change).flatMap(({ stack, path, isDropped }) => {
    const heir = openHeirOf(state, after, path);
    if (!heir) return [];
    const isSameStack = heir.Labels?.[STACK_LABEL] === stack;
    return isSameStack || !isDropped ? { stack, path, heir: heir.Name, isSameStack } : [];
  });
}
