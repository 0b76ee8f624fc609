/** Adds the access rules of domains to a proxy's routes (rule E22). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { type AccessRule, accessRuleOf, isInRuleScope } from '../../../base/formats/access.ts';
import type { DomainRoute } from '../../../base/formats/route.ts';
import type { State } from '../../../base/state.ts';
import { proxyOptionsOf, routesOf } from '../../../model/services/routes.ts';
import type { ProxyRoute, ProxyVirtualHost } from '../proxy.ts';
import { wildcardOver } from '../zones/records.ts';
import { accessRulesCovering, domainAccessRules } from './names.ts';

export function withDomainAccessRules(state: State, sites: ProxyVirtualHost[]): ProxyVirtualHost[] {
  const all = domainAccessRules(state);
  const named = new Map(sites.map((site) => [site.name, site]));
  // A name that only a wildcard serves needs a site of its own for its rule.
  const below = all.flatMap(({ domain }) => {
    const wildcard = named.has(domain) ? undefined : named.get(wildcardOver(domain));
    return wildcard ? { ...wildcard, name: domain, isOrdered: false } : [];
  });
  return [...sites, ...below].map((site) => {
    const accessRules = accessRulesCovering(all, site.name).map(({ rule, except }) => ({ rule, except }));
    if (accessRules.length === 0) return site;
    return { ...site, routes: site.routes.map((route) => ({ ...route, domainLocks: accessRules })) };
  });
}

export const leavesOpen = ({ except }: AccessRule, path: string): boolean =>
  except.some((open) => open === path || (open.endsWith('/*') && `${path}/`.startsWith(open.slice(0, -1))));

export const protectsPath = (accessRule: AccessRule | undefined, path: string): boolean =>
  accessRule !== undefined && isInRuleScope(accessRule, path) && !leavesOpen(accessRule, path);

/**
 * Adds the paths of `only` as tasks get them after `strip-path`, since other routes to the same port lead to
 * those pages too.
 */
export function serviceRuleAt(spec: ServiceSpec, { port }: DomainRoute): AccessRule | undefined {
  const lock = accessRuleOf(spec);
  if (!lock?.only) return lock;
  const stripping = routesOf(spec).filter(
    (route) => route.port === port && proxyOptionsOf(spec, route).includes('strip-path'),
  );
  const stripped = lock.only.flatMap((one) =>
    stripping
      .filter(({ path }) => one.toLowerCase().startsWith(`${path.toLowerCase()}/`))
      .map(({ path }) => one.slice(path.length)),
  );
  return { ...lock, only: [...new Set([...lock.only, ...stripped])] };
}

/**
 * Returns the route's own rule, with the paths of `only` also taken as relative to the route's path. That
 * holds even without `strip-path`, which a deployer or a rollback can drop.
 */
export function ownRuleOf({ path, lock }: Pick<ProxyRoute, 'path' | 'lock'>): AccessRule | undefined {
  if (!lock?.only || path === '') return lock;
  return { ...lock, only: lock.only.flatMap((one) => [one, path + one]) };
}

/** `also`: a second use of the same rule. A request needs the rule if either use covers it. */
export type AppliedAccessRule = AccessRule & { also?: AccessRule };

/** Lists each rule of a route once, since the check of a password removes it from the request. */
export function accessRulesOfRoute(route: ProxyRoute): AppliedAccessRule[] {
  const lock = ownRuleOf(route);
  const ofName = route.domainLocks ?? [];
  if (!lock) return ofName;
  const same = ofName.find(({ rule }) => rule === lock.rule);
  if (!same) return [...ofName, lock];
  if (lock.only) return ofName.map((one) => (one === same ? { ...same, also: lock } : one));
  const paths = [...new Set([...same.except, ...lock.except])];
  const except = paths.filter((path) => leavesOpen(same, path) && leavesOpen(lock, path));
  return ofName.map((one) => (one === same ? { rule: lock.rule, except } : one));
}
