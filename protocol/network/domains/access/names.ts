/** Finds the access rules that belong to names, whichever service has them (rule E22). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { accessOf, type Lock, lockText, PUBLIC, readOptions } from '../../../base/formats/access.ts';
import { EXPOSED_OPTIONS_LABEL } from '../../../base/formats/labels.ts';
import { isWildcard, type Route } from '../../../base/formats/route.ts';
import type { State } from '../../../base/state.ts';
import { list } from '../../../model/objects/store.ts';
import { domainRule } from '../../../model/objects/types/access.ts';
import { routesOf } from '../routes.ts';
import { wildcardOver } from '../zones/records.ts';

export interface DomainLock extends Lock {
  /** a name, or `*.NAME` for the names at any depth below it */
  domain: string;
  stamp: number;
}

const widthOf = ({ domain }: DomainLock): number => Number(isWildcard(domain)) - 2 * domain.split('.').length;

/** One that cannot be read stands for a rule that is missing. */
export const domainLocks = (state: State): DomainLock[] =>
  list(state, domainRule)
    .map(({ name, stamp, value }) => ({
      domain: name,
      stamp,
      rule: value?.rule ?? '?',
      except: value?.except ?? [],
    }))
    .sort((a, b) => (a.domain < b.domain ? -1 : 1));

export const covers = (domain: string, name: string): boolean =>
  domain === name || (isWildcard(domain) && name.endsWith(domain.slice(1)));

/** Also true if `name` is a wildcard that gets the requests for `domain`. */
export const concerns = (domain: string, name: string): boolean =>
  covers(domain, name) || wildcardOver(domain) === name;

/** Visitors must pass all of these. If one rule is attached twice, the narrower domain says which paths are open. */
export function locksOver(all: readonly DomainLock[], name: string): DomainLock[] {
  const over = all.filter(({ domain }) => covers(domain, name)).sort((a, b) => widthOf(a) - widthOf(b));
  return over.filter((lock) => over.find(({ rule }) => rule === lock.rule) === lock);
}

export const hasDomainRule = (state: State, name: string, rule?: string): boolean =>
  locksOver(domainLocks(state), name).some((lock) => rule === undefined || lock.rule === rule);

export const servedRoutes = (spec: ServiceSpec) => routesOf(spec).filter(({ redirect }) => redirect === null);

export const routesUnder = (domain: string, spec: ServiceSpec) =>
  servedRoutes(spec).filter(({ name }) => concerns(domain, name));

export const domainLocksOf = (state: State, spec: ServiceSpec): DomainLock[] =>
  domainLocks(state).filter(({ domain }) => routesUnder(domain, spec).length > 0);

export const isPrivate = (state: State, spec: ServiceSpec): boolean =>
  lockText(spec) !== undefined || domainLocksOf(state, spec).length > 0;

/** Lists the routes that are open without saying so, on a name where one of `all` has a rule. */
export function openBesidePrivate(state: State, spec: ServiceSpec, all: readonly ServiceSpec[]): Route[] {
  const own = servedRoutes(spec);
  if (own.length === 0 || lockText(spec) !== undefined || accessOf(spec) !== undefined) return [];
  const locked = all.filter((one) => lockText(one) !== undefined).flatMap(servedRoutes);
  return own.filter(({ name }) => locked.some((one) => one.name === name) && !hasDomainRule(state, name));
}

/** Lists the routes of `shoal domain add --access public`. They are marked by an option, which proxies of all releases ignore. */
export const exposedAsPublic = ({ Labels }: ServiceSpec): string[] =>
  readOptions(Labels?.[EXPOSED_OPTIONS_LABEL]).flatMap(({ option, route }) =>
    option === PUBLIC && route ? route : [],
  );
