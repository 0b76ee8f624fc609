/** Finds access rules that cannot work, and changes that would open a private domain without saying so (rule E17). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import {
  accessOf,
  accessRuleOf,
  accessRuleText,
  labelKeysOf,
  optionsFault,
  PUBLIC,
  readAccessRule,
  unlessPublic,
  writtenLabel,
} from '../../base/formats/access.ts';
import { baseName } from '../../base/formats/grants.ts';
import { ACCESS_LABEL, DOMAINS_LABEL, ONE_OFF_LABEL, OPTIONS_LABEL } from '../../base/formats/labels.ts';
import { type Route, routeKey } from '../../base/formats/route.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { nearest } from '../../base/text/nearest.ts';
import { misfitOf, policyOf } from '../../network/domains/access/fit.ts';
import {
  domainAccessRulesOf,
  hasDomainRule,
  openBesidePrivate,
  servedRoutes,
} from '../../network/domains/access/names.ts';
import { accessRuleFault, findRule } from '../../network/domains/access/rules.ts';
import { consoleOf, givenOptions, routesOf } from '../../network/domains/routes.ts';
import { servicesUsing, storedGrants } from '../../views/queries/grants.ts';
import { type Change, faultsOfEach, type Guard, type Step, untouchedBy } from './change.ts';
import { openedPaths } from './opened-paths.ts';

export const accessRules: Guard = (state, change) => [
  ...faultsOfServices(state, change),
  ...openedPaths(state, change)
    .filter(({ isSameStack }) => isSameStack)
    .map(({ path, heir }) =>
      failure(
        'BAD_SPEC',
        `${path} is private, but ${heir} would now answer it for everybody: deploy the service that protects it too; to open it, an admin adds it to the label ${DOMAINS_LABEL} of ${heir}, with \`${ACCESS_LABEL}: ${PUBLIC}\``,
      ),
    ),
];

const faultsOfServices: Guard = (state, change) =>
  faultsOfEach(change, (step) => {
    const { spec } = step;
    if (writtenLabel(spec, ONE_OFF_LABEL) !== undefined) return null;
    const text = accessRuleText(spec);
    const common = [labelFault(state, spec), ...domainFaults(state, spec)];
    if (text !== undefined) return [...common, ruleFault(state, spec, text)];
    // `shoal expose` drops a rule only if it is asked to.
    const isMeant = change.origin === 'label' || accessOf(spec) !== undefined;
    return isMeant
      ? common
      : [
          ...common,
          openingFault(state, change, step) ?? reopeningFault(state, spec),
          openPathFault(state, change, spec),
          openNameFault(state, step),
        ];
  });

function domainFaults(state: State, spec: ServiceSpec): (string | null)[] {
  return domainAccessRulesOf(state, spec).map((accessRule) => {
    const rule = findRule(state, accessRule.rule);
    const fault = typeof rule === 'string' ? rule : misfitOf(policyOf(state), accessRule, spec);
    return fault && `${fault} (${accessRule.domain} has the access rule ${accessRule.rule})`;
  });
}

/** True if the stack has had this route without a rule, and no admin has taken it away since. */
const isGrantedOpen = (state: State, { Labels }: ServiceSpec, key: string): boolean =>
  storedGrants(state)
    .filter(({ kind, stack }) => kind === 'domain' && stack === Labels?.[STACK_LABEL])
    .some((one) => baseName(one) === key && unlessPublic(one.access) === undefined && !one.isByHand);

/** Finds a path that would be newly open on a name whose other paths are private. */
export function newOpenPath(state: State, change: Change, spec: ServiceSpec): string | undefined {
  if (routesOf(spec).length === 0) return undefined;
  const after = [...untouchedBy(state, change), ...change.services].map((one) => one.spec);
  const isOpenNow = (key: string): boolean =>
    [...state.services.values()].some(
      (one) => accessRuleText(one.spec) === undefined && servedRoutes(one.spec).map(routeKey).includes(key),
    );
  return openBesidePrivate(state, spec, after)
    .map(routeKey)
    .find((key) => !isOpenNow(key) && !isGrantedOpen(state, spec, key));
}

function openPathFault(state: State, change: Change, spec: ServiceSpec): string | null {
  const path = newOpenPath(state, change, spec);
  if (path === undefined) return null;
  return `${path} would be open, although other paths of that domain are private: name a rule in the label ${ACCESS_LABEL}, or write \`${ACCESS_LABEL}: ${PUBLIC}\``;
}

/** Finds a domain without a rule for a service that has been private through the rules of its domains. */
export function newOpenName(state: State, { held, spec }: Step): string | undefined {
  if (!held || accessRuleText(spec) !== undefined || accessOf(spec) !== undefined) return undefined;
  const isOpen = ({ name }: Route): boolean => !hasDomainRule(state, name);
  const before = servedRoutes(held.spec);
  if (before.length === 0 || before.some(isOpen)) return undefined;
  return servedRoutes(spec).find(isOpen)?.name;
}

function openNameFault(state: State, step: Step): string | null {
  const name = newOpenName(state, step);
  if (name === undefined) return null;
  return `it is private now, but ${name} has no access rule: an admin can run \`shoal access set RULE --domain '${name}'\`, or deploy it with \`${ACCESS_LABEL}: ${PUBLIC}\``;
}

function labelFault(state: State, spec: ServiceSpec): string | null {
  const misspelt = labelKeysOf(spec).find(
    (key) => key !== ACCESS_LABEL && /^s[hoa]{2,3}l/i.test(key) && nearest(key, [ACCESS_LABEL]),
  );
  if (misspelt)
    return `the label ${misspelt} is misspelled and would leave it unprotected: use ${ACCESS_LABEL}`;
  const keys = routesOf(spec).map(routeKey);
  const stray = givenOptions(spec).find(({ route }) => route !== undefined && !keys.includes(route));
  const fault =
    optionsFault(writtenLabel(spec, OPTIONS_LABEL)) ??
    (stray && `${stray.route} is not one of its routes: write NAME[/PATH]`);
  if (fault) return `label ${OPTIONS_LABEL}: ${fault}`;
  const taken = routesOf(spec).find(({ name }) => name === consoleOf(state)?.domain);
  return taken ? `${taken.name} belongs to the console: choose another name` : null;
}

function ruleFault(state: State, spec: ServiceSpec, text: string): string | null {
  const accessRule = readAccessRule(text);
  if ('why' in accessRule) return `label ${ACCESS_LABEL}: ${accessRule.why}`;
  const rule = findRule(state, accessRule.rule);
  return typeof rule === 'string' ? rule : accessRuleFault(rule, spec);
}

const protectedRoutes = (specs: readonly ServiceSpec[]): string[] =>
  specs.filter((spec) => accessRuleText(spec) !== undefined).flatMap((spec) => routesOf(spec).map(routeKey));

/** Finds a route that has a rule now, in this service or another, and would have none after the change. */
function openingFault(state: State, change: Change, { held, spec }: Step): string | null {
  const own = routesOf(spec).map(routeKey);
  const wasProtected = held !== undefined && accessRuleText(held.spec) !== undefined;
  if (own.length === 0 && !wasProtected) return null;
  const keepsItsRule = (route: Route): boolean => {
    const holder = [...state.services.values()].find((one) =>
      routesOf(one.spec).map(routeKey).includes(routeKey(route)),
    );
    return [holder, held].every((one) =>
      hasDomainRule(state, route.name, one && accessRuleOf(one.spec)?.rule),
    );
  };
  if (own.length > 0 && routesOf(spec).every(keepsItsRule)) return null;
  const before = protectedRoutes([...state.services.values()].map((one) => one.spec));
  const after = protectedRoutes([...untouchedBy(state, change), ...change.services].map((one) => one.spec));
  const route = own.find((key) => before.includes(key) && !after.includes(key));
  if (route === undefined && !wasProtected) return null;
  return `${route ?? 'it'} would lose its access rule: name one in the label ${ACCESS_LABEL}, or write \`${ACCESS_LABEL}: ${PUBLIC}\``;
}

/** Finds a route that had a rule when a deployer dropped it. Its grant remembers that rule. */
function reopeningFault(state: State, spec: ServiceSpec): string | null {
  const dropped = storedGrants(state).filter(
    (one) => unlessPublic(one.access) !== undefined && servicesUsing(state, one).length === 0,
  );
  const grant = dropped.find((one) =>
    routesOf(spec).some(
      (route) => routeKey(route) === baseName(one) && !hasDomainRule(state, route.name, one.access),
    ),
  );
  if (!grant) return null;
  return `${baseName(grant)} would lose its access rule without the label \`${ACCESS_LABEL}: ${grant.access}\`: add that label, or as an admin write \`${ACCESS_LABEL}: ${PUBLIC}\``;
}
