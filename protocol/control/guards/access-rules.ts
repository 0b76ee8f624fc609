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
  textOfAccessRule,
  writtenLabel,
} from '../../base/formats/access.ts';
import { ACCESS_LABEL, DOMAINS_LABEL, ONE_OFF_LABEL, OPTIONS_LABEL } from '../../base/formats/labels.ts';
import { type Route, routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { nearest } from '../../base/text/nearest.ts';
import { givenOptions, routesOf } from '../../model/services/routes.ts';
import { misfitOf, policyOf } from '../../network/domains/access/fit.ts';
import { domainAccessRulesOf, hasDomainRule, servedRoutes } from '../../network/domains/access/names.ts';
import { accessRuleFault, findRule } from '../../network/domains/access/rules.ts';
import { consoleOf } from '../../network/domains/routes.ts';
import { faultsOfEach, type Guard, type Step } from './change.ts';
import { fallsWithinStack, isTakenSilently, openedPaths } from './opened-paths.ts';

export const accessRules: Guard = (state, change) => [
  ...faultsOfServices(state, change),
  ...openingFaults(state, change),
];

/** The opened paths that are not refused here get a note. */
const openingFaults: Guard = (state, change) =>
  openedPaths(state, change).flatMap((opened) => {
    const { path, former, heir } = opened;
    const service = heir.spec.Name;
    const isCaused = former.spec !== undefined || change.services.some(({ spec }) => spec === heir.spec);
    if (isCaused && fallsWithinStack(state, opened))
      return failure(
        'BAD_SPEC',
        `${path} is private, but ${service} would now answer it for everybody: deploy the service that protects it too, or name the path after 'only' in the label ${ACCESS_LABEL} of ${service}; to open it, an admin adds it to the label ${DOMAINS_LABEL} of ${service}, with \`${ACCESS_LABEL}: ${PUBLIC}\``,
      );
    if (!former.lock || !isTakenSilently(state, change, opened)) return [];
    const advice =
      change.origin === 'label'
        ? `--access: add it with a rule, or write --access ${PUBLIC}`
        : `the label \`${ACCESS_LABEL}: ${textOfAccessRule(former.lock)}\`: add that label, or as an admin write \`${ACCESS_LABEL}: ${PUBLIC}\``;
    return {
      ...failure('BAD_SPEC', `service ${service}: ${path} would lose its access rule without ${advice}`),
      service,
    };
  });

const faultsOfServices: Guard = (state, change) =>
  faultsOfEach(change, (step) => {
    const { spec } = step;
    if (writtenLabel(spec, ONE_OFF_LABEL) !== undefined) return null;
    const text = accessRuleText(spec);
    const common = [labelFault(state, spec), ...domainFaults(state, spec)];
    if (text !== undefined) return [...common, ruleFault(state, spec, text)];
    // `shoal expose` drops a rule only if it is asked to.
    const isMeant = change.origin === 'label' || accessOf(spec) !== undefined;
    return isMeant ? common : [...common, lostRuleFault(state, step), openNameFault(state, step)];
  });

function domainFaults(state: State, spec: ServiceSpec): (string | null)[] {
  return domainAccessRulesOf(state, spec).map((accessRule) => {
    const rule = findRule(state, accessRule.rule);
    const fault = typeof rule === 'string' ? rule : misfitOf(policyOf(state), accessRule, spec);
    return fault && `${fault} (${accessRule.domain} has the access rule ${accessRule.rule})`;
  });
}

/** Finds a domain without a rule for a service that has been private through the rules of its domains. */
export function newOpenName(state: State, { held, spec }: Step): string | undefined {
  if (!held) return undefined;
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

/** A service may only leave its rule out if each of its names has that rule too. */
function lostRuleFault(state: State, { held, spec }: Step): string | null {
  const rule = held && accessRuleOf(held.spec)?.rule;
  if (rule === undefined) return null;
  const routes = routesOf(spec);
  const open = routes.find(({ name }) => !hasDomainRule(state, name, rule));
  if (routes.length > 0 && !open) return null;
  return `${open ? routeKey(open) : 'it'} would lose its access rule: name one in the label ${ACCESS_LABEL}, or write \`${ACCESS_LABEL}: ${PUBLIC}\``;
}
