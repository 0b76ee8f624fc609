/** Finds the access rules that belong to names, whichever service has them (rule E22). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import {
  type AccessRule,
  accessRuleOf,
  accessRuleText,
  domainAccessLabelOf,
  isInRuleScope,
  PUBLIC_ACCESS,
  readProxyOptions,
} from '../../../base/formats/access.ts';
import { ADDED_PROXY_OPTIONS_LABEL } from '../../../base/formats/labels.ts';
import { type DomainRoute, isWildcardDomain } from '../../../base/formats/route.ts';
import type { State } from '../../../base/state.ts';
import { loadObjects } from '../../../model/objects/store.ts';
import { domainRuleType } from '../../../model/objects/types/access.ts';
import { routesOf } from '../../../model/services/routes.ts';
import { wildcardOver } from '../zones/records.ts';

export interface DomainAccessRule extends AccessRule {
  /** a name, or `*.NAME` for the names at any depth below it */
  domain: string;
  stamp: number;
}

const widthOf = ({ domain }: DomainAccessRule): number =>
  Number(isWildcardDomain(domain)) - 2 * domain.split('.').length;

/**
 * Lists the rules attached to domains. An attachment that cannot be read counts as one whose rule is missing.
 */
export const domainAccessRules = (state: State): DomainAccessRule[] =>
  loadObjects(state, domainRuleType)
    .map(({ name, stamp, value }) => ({
      domain: name,
      stamp,
      rule: value?.rule ?? '?',
      except: value?.except ?? [],
    }))
    .sort((a, b) => (a.domain < b.domain ? -1 : 1));

export const domainCovers = (domain: string, name: string): boolean =>
  domain === name || (isWildcardDomain(domain) && name.endsWith(domain.slice(1)));

/** True if `domain` covers `name`, or `name` is a wildcard that gets the requests for `domain`. */
export const domainsOverlap = (domain: string, name: string): boolean =>
  domainCovers(domain, name) || wildcardOver(domain) === name;

/**
 * Lists the rules that cover a name; visitors must pass all of them. If one rule is attached twice, the
 * narrower domain says which paths are open.
 */
export function accessRulesCovering(all: readonly DomainAccessRule[], name: string): DomainAccessRule[] {
  const over = all.filter(({ domain }) => domainCovers(domain, name)).sort((a, b) => widthOf(a) - widthOf(b));
  return over.filter((accessRule) => over.find(({ rule }) => rule === accessRule.rule) === accessRule);
}

export const hasDomainRule = (state: State, name: string, rule?: string): boolean =>
  accessRulesCovering(domainAccessRules(state), name).some(
    (accessRule) => rule === undefined || accessRule.rule === rule,
  );

export const nonRedirectRoutes = (spec: ServiceSpec) =>
  routesOf(spec).filter(({ redirect }) => redirect === null);

export const routesUnder = (domain: string, spec: ServiceSpec) =>
  nonRedirectRoutes(spec).filter(({ name }) => domainsOverlap(domain, name));

export const domainAccessRulesOf = (state: State, spec: ServiceSpec): DomainAccessRule[] =>
  domainAccessRules(state).filter(({ domain }) => routesUnder(domain, spec).length > 0);

/** Lists the container ports behind the names that have a rule. */
export const portsUnderDomainRules = (state: State, spec: ServiceSpec): number[] =>
  domainAccessRules(state).flatMap(({ domain }) => routesUnder(domain, spec).map(({ port }) => port));

/** Returns the rule of the first name, if all names have one. */
export function ruleOfAllNames(state: State, spec: ServiceSpec): DomainAccessRule | undefined {
  const all = domainAccessRules(state);
  const rules = nonRedirectRoutes(spec).map(({ name }) => accessRulesCovering(all, name)[0]);
  return rules.includes(undefined) ? undefined : rules[0];
}

export const hasAccessRule = (state: State, spec: ServiceSpec): boolean =>
  accessRuleText(spec) !== undefined || domainAccessRulesOf(state, spec).length > 0;

/**
 * Lists the routes that are open without saying so, on a name where one of `all` has a rule. A rule with
 * `only` counts for its paths.
 */
export function implicitlyOpenRoutes(
  state: State,
  spec: ServiceSpec,
  all: readonly ServiceSpec[],
): DomainRoute[] {
  const own = nonRedirectRoutes(spec);
  if (own.length === 0 || accessRuleText(spec) !== undefined || domainAccessLabelOf(spec) !== undefined)
    return [];
  const isCovered = ({ name, path }: DomainRoute): boolean =>
    all.some((other) => {
      const lock = accessRuleOf(other);
      return lock && isInRuleScope(lock, path) && nonRedirectRoutes(other).some((one) => one.name === name);
    });
  return own.filter((route) => isCovered(route) && !hasDomainRule(state, route.name));
}

/**
 * Lists the routes of `shoal domain add --access public`. They are marked by an option, which proxies of all
 * releases ignore.
 */
export const explicitlyPublicRoutes = ({ Labels }: ServiceSpec): string[] =>
  readProxyOptions(Labels?.[ADDED_PROXY_OPTIONS_LABEL]).flatMap(({ option, route }) =>
    option === PUBLIC_ACCESS && route ? route : [],
  );
