/**
 * Compares where requests lead before and after a change, to find what is private now and would be open
 * (rule E17).
 */

import { accessRuleFromText, domainAccessLabelOf, ruleUnlessPublic } from '../../base/formats/access.ts';
import { bareGrantName } from '../../base/formats/grants.ts';
import { isWildcardDomain, routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { isAbsent } from '../../model/services/deferred.ts';
import { routesInLabel, routesOf } from '../../model/services/routes.ts';
import {
  explicitlyPublicRoutes,
  hasDomainRule,
  implicitlyOpenRoutes,
} from '../../network/domains/access/names.ts';
import {
  isPathPublic,
  type RouteWithRule,
  routesAndRules,
} from '../../network/domains/access/ruled-routes.ts';
import { ownRuleOf, protectsPath } from '../../network/domains/access/sites.ts';
import { routeFor } from '../../network/domains/routes.ts';
import { wildcardOver } from '../../network/domains/zones/records.ts';
import { storedGrants } from '../../views/queries/grants.ts';
import { type Change, specsAfterChange, untouchedServices } from './change.ts';

/** Without `spec`, a deployer has dropped the route, and only its grant remembers the rule. */
export type FormerRoute = Omit<RouteWithRule, 'spec'> & Partial<RouteWithRule>;

export interface NewlyPublicPath {
  /** includes the domain */
  path: string;
  former: FormerRoute;
  /** the route that would get the requests */
  heir: RouteWithRule;
  /** While the former route is granted, proxies answer 503 instead of passing requests to `heir`. */
  canStayClosed: boolean;
}

export const privateRoutesOfGrants = (grants: ReturnType<typeof storedGrants>): FormerRoute[] =>
  grants
    .filter(({ access }) => ruleUnlessPublic(access) !== undefined)
    .flatMap(({ name, stack, access }) =>
      routesInLabel(name).map((route) => ({
        ...route,
        stack,
        lock: ownRuleOf({ path: route.path, lock: accessRuleFromText(access) }),
      })),
    );

function droppedRoutes(state: State, served: readonly RouteWithRule[]): FormerRoute[] {
  const keys = new Set(served.map(routeKey));
  return privateRoutesOfGrants(storedGrants(state).filter((grant) => !keys.has(bareGrantName(grant))));
}

/** Lists the paths under `names` at which access can change: those that a route or its `only` names. */
function placesUnder(names: readonly string[], all: readonly FormerRoute[]) {
  const isConcerned = (name: string): boolean => names.includes(name) || names.includes(wildcardOver(name));
  return [...new Set(all.map(({ name }) => name))].filter(isConcerned).flatMap((name) => {
    const routes = all.filter((route) => [name, wildcardOver(name)].includes(route.name));
    const paths = routes.flatMap(({ path, lock }) => [path, ...(lock?.only ?? [])]);
    return [...new Set(paths)].sort().map((path) => ({ name, path }));
  });
}

function namesIn({ services, removed = [] }: Change): string[] {
  const held = services.flatMap((step) => step.held ?? []);
  return [...services, ...held, ...removed].flatMap(({ spec }) => routesOf(spec).map(({ name }) => name));
}

export function newlyPublicPaths(state: State, change: Change, names = namesIn(change)): NewlyPublicPath[] {
  if (names.length === 0) return [];
  const served = routesAndRules(
    [...state.services.values()].flatMap((one) => (isAbsent(one) ? [] : one.spec)),
  );
  const before: FormerRoute[] = [...served, ...droppedRoutes(state, served)];
  if (before.every(({ lock }) => !lock)) return [];
  const stopped = untouchedServices(state, change)
    .filter(isAbsent)
    .map(({ spec }) => spec);
  const after = routesAndRules(specsAfterChange(state, change).filter((spec) => !stopped.includes(spec)));
  return placesUnder(names, [...before, ...after]).flatMap(({ name, path }) => {
    const present = routeFor(served, name, path);
    const heir = routeFor(after, name, path);
    const isOpened = (route: FormerRoute | undefined): boolean => {
      // A different rule on the domain does not replace the rule that this same route had.
      const needed = route && heir && routeKey(route) === routeKey(heir) ? route.lock?.rule : undefined;
      return [path, `${path}/*`].some(
        (one) => protectsPath(route?.lock, one) && isPathPublic(state, heir, name, one, needed),
      );
    };
    const former = [routeFor(before, name, path), present].find(isOpened);
    if (!former || !heir || ![former.name, heir.name].includes(name)) return [];
    const isClosed = (route: RouteWithRule, all: RouteWithRule[]): boolean =>
      route.path.length < former.path.length &&
      (route.name === former.name || (isWildcardDomain(route.name) && all.some((one) => one.name === name)));
    const wasOpen =
      !former.spec && present && !isClosed(present, served) && isPathPublic(state, present, name, path);
    if (wasOpen && present.name === heir.name) return [];
    const opened = { path: routeKey({ name, path }), former, heir, canStayClosed: isClosed(heir, after) };
    return saysPublic(change, opened) ? [] : opened;
  });
}

/**
 * True if the change explicitly makes the path public. `public` covers the routes that its service names, but
 * not a path that it inherits from another service.
 */
function saysPublic({ origin, services }: Change, { path, former, heir }: NewlyPublicPath): boolean {
  if (heir.lock || services.every(({ spec }) => spec !== heir.spec)) return false;
  const isWritten = domainAccessLabelOf(heir.spec) !== undefined;
  // `shoal domain add` drops a rule only if it is asked to.
  if (former.spec?.Name === heir.spec.Name) return isWritten || origin === 'label';
  return routeKey(heir) === path && (isWritten || explicitlyPublicRoutes(heir.spec).includes(path));
}

/**
 * True if the path falls to a shorter route of the same name, and neither that name nor all of that route has
 * a rule.
 */
export function fallsToOpenRoute(state: State, { former, heir }: NewlyPublicPath): boolean {
  const isShorter = heir.name === former.name && heir.path.length < former.path.length;
  return isShorter && (!heir.lock || heir.lock.only !== undefined) && !hasDomainRule(state, heir.name);
}

/**
 * True if the path falls to an open route of another service in the same stack, which may well serve the same
 * pages.
 */
export function fallsWithinStack(state: State, opened: NewlyPublicPath): boolean {
  const { former, heir } = opened;
  const isOther = heir.spec.Name !== former.spec?.Name;
  return isOther && fallsToOpenRoute(state, opened) && heir.stack !== null && heir.stack === former.stack;
}

/** True if the stack has had this route without a rule, and no admin has taken it away since. */
const isGrantedOpen = (state: State, route: RouteWithRule): boolean =>
  storedGrants(state)
    .filter(({ kind, stack, isByHand }) => kind === 'domain' && stack === route.stack && !isByHand)
    .some((one) => bareGrantName(one) === routeKey(route) && ruleUnlessPublic(one.access) === undefined);

/** True if a route that says nothing about access takes the place of a private one, or a part of it. */
export function becomesPublicImplicitly(
  state: State,
  change: Change,
  { former, heir }: NewlyPublicPath,
): boolean {
  if (heir.lock || domainAccessLabelOf(heir.spec) !== undefined) return false;
  if (heir.name !== former.name || heir.path.length < former.path.length) return false;
  if (routeKey(heir) === routeKey(former) && change.origin !== 'label')
    return !hasDomainRule(state, heir.name, former.lock?.rule);
  if (explicitlyPublicRoutes(heir.spec).includes(routeKey(heir)) || isGrantedOpen(state, heir)) return false;
  if (former.lock?.only) return true;
  return implicitlyOpenRoutes(state, heir.spec, specsAfterChange(state, change))
    .map(routeKey)
    .includes(routeKey(heir));
}
