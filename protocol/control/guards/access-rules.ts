/**
 * Finds access rules that cannot work, and changes that would open a private domain without saying so
 * (rule E17).
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import {
  accessRuleOf,
  accessRuleText,
  allLabelKeys,
  domainAccessLabelOf,
  formatAccessRule,
  PUBLIC_ACCESS,
  proxyOptionsFault,
  readAccessRule,
  serviceOrTaskLabel,
} from '../../base/formats/access.ts';
import {
  DOMAIN_ACCESS_LABEL,
  DOMAINS_LABEL,
  ONE_OFF_LABEL,
  PROXY_OPTIONS_LABEL,
} from '../../base/formats/labels.ts';
import { type DomainRoute, routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { nearestName } from '../../base/text/nearest.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { declaredProxyOptions, routesOf } from '../../model/services/routes.ts';
import { currentAccessPolicy, whyRuleUnsuitable } from '../../network/domains/access/fit.ts';
import { domainAccessRulesOf, hasDomainRule, nonRedirectRoutes } from '../../network/domains/access/names.ts';
import { accessRuleFault, findAccessRule } from '../../network/domains/access/rules.ts';
import { consoleRoute } from '../../network/domains/routes.ts';
import { type ChangeGuard, type ChangeStep, faultsPerService } from './change.ts';
import { becomesPublicImplicitly, fallsWithinStack, newlyPublicPaths } from './opened-paths.ts';

export const accessRulesGuard: ChangeGuard = (state, change) => [
  ...faultsOfServices(state, change),
  ...openingFaults(state, change),
];

/** The opened paths that are not refused here need consent. */
const openingFaults: ChangeGuard = (state, change) =>
  newlyPublicPaths(state, change).flatMap((opened) => {
    const { path, former, heir } = opened;
    const service = heir.spec.Name;
    const isCaused = former.spec !== undefined || change.services.some(({ spec }) => spec === heir.spec);
    if (isCaused && fallsWithinStack(state, opened))
      return failure(
        'BAD_SPEC',
        `${path} is private, but ${service} would now answer it for everybody: deploy the service that protects it too, or name the path after 'only' in the label ${DOMAIN_ACCESS_LABEL} of ${service}; to open it, an admin adds it to the label ${DOMAINS_LABEL} of ${service}, with \`${DOMAIN_ACCESS_LABEL}: ${PUBLIC_ACCESS}\``,
      );
    if (!former.lock || !becomesPublicImplicitly(state, change, opened)) return [];
    const advice =
      change.origin === 'label'
        ? `--access: add it with a rule, or write --access ${PUBLIC_ACCESS}`
        : `the label \`${DOMAIN_ACCESS_LABEL}: ${formatAccessRule(former.lock)}\`: add that label, or as an admin write \`${DOMAIN_ACCESS_LABEL}: ${PUBLIC_ACCESS}\``;
    return {
      ...failure('BAD_SPEC', `service ${service}: ${path} would lose its access rule without ${advice}`),
      service,
    };
  });

const faultsOfServices: ChangeGuard = (state, change) =>
  faultsPerService(change, (step) => {
    const { spec } = step;
    if (serviceOrTaskLabel(spec, ONE_OFF_LABEL) !== undefined) return null;
    const text = accessRuleText(spec);
    const common = [labelFault(state, spec), ...domainFaults(state, spec)];
    if (text !== undefined) return [...common, ruleFault(state, spec, text)];
    // `shoal expose` drops a rule only if it is asked to.
    const isMeant = change.origin === 'label' || domainAccessLabelOf(spec) !== undefined;
    return isMeant ? common : [...common, lostRuleFault(state, step), openNameFault(state, step)];
  });

function domainFaults(state: State, spec: ServiceSpec): (string | null)[] {
  return domainAccessRulesOf(state, spec).map((accessRule) => {
    const rule = findAccessRule(state, accessRule.rule);
    const fault =
      typeof rule === 'string' ? rule : whyRuleUnsuitable(currentAccessPolicy(state), accessRule, spec);
    return fault && `${fault} (${accessRule.domain} has the access rule ${accessRule.rule})`;
  });
}

/** Finds a domain without a rule for a service that has been private through the rules of its domains. */
export function newlyPublicDomain(state: State, { held, spec }: ChangeStep): string | undefined {
  if (!held) return undefined;
  const isOpen = ({ name }: DomainRoute): boolean => !hasDomainRule(state, name);
  const before = nonRedirectRoutes(held.spec);
  if (before.length === 0 || before.some(isOpen)) return undefined;
  return nonRedirectRoutes(spec).find(isOpen)?.name;
}

function openNameFault(state: State, step: ChangeStep): string | null {
  const name = newlyPublicDomain(state, step);
  if (name === undefined) return null;
  return `it is private now, but ${name} has no access rule: an admin can run \`${shoalCommand('access', 'set', 'RULE', '--domain', name)}\`, or deploy it with \`${DOMAIN_ACCESS_LABEL}: ${PUBLIC_ACCESS}\``;
}

function labelFault(state: State, spec: ServiceSpec): string | null {
  const misspelt = allLabelKeys(spec).find(
    (key) =>
      key !== DOMAIN_ACCESS_LABEL && /^s[hoa]{2,3}l/i.test(key) && nearestName(key, [DOMAIN_ACCESS_LABEL]),
  );
  if (misspelt)
    return `the label ${misspelt} is misspelled and would leave it unprotected: use ${DOMAIN_ACCESS_LABEL}`;
  const keys = routesOf(spec).map(routeKey);
  const stray = declaredProxyOptions(spec).find(({ route }) => route !== undefined && !keys.includes(route));
  const fault =
    proxyOptionsFault(serviceOrTaskLabel(spec, PROXY_OPTIONS_LABEL)) ??
    (stray && `${stray.route} is not one of its routes: write NAME[/PATH]`);
  if (fault) return `label ${PROXY_OPTIONS_LABEL}: ${fault}`;
  const taken = routesOf(spec).find(({ name }) => name === consoleRoute(state)?.domain);
  return taken ? `${taken.name} belongs to the console: choose another name` : null;
}

function ruleFault(state: State, spec: ServiceSpec, text: string): string | null {
  const accessRule = readAccessRule(text);
  if ('why' in accessRule) return `label ${DOMAIN_ACCESS_LABEL}: ${accessRule.why}`;
  const rule = findAccessRule(state, accessRule.rule);
  return typeof rule === 'string' ? rule : accessRuleFault(rule, spec);
}

/** A service may only leave its rule out if each of its names has that rule too. */
function lostRuleFault(state: State, { held, spec }: ChangeStep): string | null {
  const rule = held && accessRuleOf(held.spec)?.rule;
  if (rule === undefined) return null;
  const routes = routesOf(spec);
  const open = routes.find(({ name }) => !hasDomainRule(state, name, rule));
  if (routes.length > 0 && !open) return null;
  return `${open ? routeKey(open) : 'it'} would lose its access rule: name one in the label ${DOMAIN_ACCESS_LABEL}, or write \`${DOMAIN_ACCESS_LABEL}: ${PUBLIC_ACCESS}\``;
}
