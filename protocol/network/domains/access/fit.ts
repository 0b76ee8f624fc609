/** Finds out why the access rules attached to domains would not work for a service or the console. */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { accessRuleOf } from '../../../base/formats/access.ts';
import type { State } from '../../../base/state.ts';
import { loadObject } from '../../../model/objects/store.ts';
import { accessRuleType, needsSignIn, type StoredAccessRule } from '../../../model/objects/types/access.ts';
import { isOnHostNetwork } from '../../../model/services/options/network-mode.ts';
import { portsOf } from '../../../model/services/read.ts';
import { consoleRoute } from '../routes.ts';
import {
  accessRulesCovering,
  type DomainAccessRule,
  domainAccessRules,
  domainCovers,
  routesUnder,
} from './names.ts';

/** The rules as they are, or as a command would leave them. */
export interface AccessPolicy {
  locks: DomainAccessRule[];
  ruleOf(name: string): StoredAccessRule | null;
}

export const currentAccessPolicy = (state: State): AccessPolicy => ({
  locks: domainAccessRules(state),
  ruleOf: (name) => loadObject(state, accessRuleType, name),
});

/** Returns how visitors would reach these ports of a service without the proxy, or null. */
export function portBypassFault(spec: ServiceSpec, ports: readonly number[]): string | null {
  if (isOnHostNetwork(spec)) return 'network_mode: host bypasses the access rule: remove it';
  const open = portsOf(spec).find((one) => one.Protocol !== 'udp' && ports.includes(one.TargetPort));
  return open
    ? `its published port ${open.TargetPort} bypasses the access rule: remove the port from \`ports\`, and put it after the domain, as in NAME:PORT`
    : null;
}

export function passwordRuleConflict(
  { locks, ruleOf }: AccessPolicy,
  name: string,
  own: string | undefined,
): string | null {
  const rules = new Set([...accessRulesCovering(locks, name).map(({ rule }) => rule), ...(own ? [own] : [])]);
  const asking = [...rules].filter((rule) => ruleOf(rule)?.users.length);
  if (asking.length < 2) return null;
  return `the access rules ${asking.join(' and ')} would each ask for a password at ${name}, but browsers send only one: use one of them`;
}

export function whyRuleUnsuitable(
  policy: AccessPolicy,
  accessRule: DomainAccessRule,
  spec: ServiceSpec,
): string | null {
  const routes = routesUnder(accessRule.domain, spec);
  const rule = policy.ruleOf(accessRule.rule);
  for (const route of routes) {
    const name = domainCovers(accessRule.domain, route.name) ? route.name : accessRule.domain;
    if (rule && needsSignIn(rule) && route.isPlain)
      return `passwords and cookies for http://${name} would be sent unencrypted: use HTTPS, or a rule with only --allow`;
    const inForce = accessRulesCovering(policy.locks, name).find((one) => one.rule === accessRule.rule);
    if (rule?.ask?.service === spec.Name && inForce?.except.length === 0)
      return `it signs visitors in for ${accessRule.rule}, which covers ${name} too, so nobody could sign in: give it another domain, or open its paths with --except`;
    const fault =
      passwordRuleConflict(policy, name, accessRuleOf(spec)?.rule) ?? portBypassFault(spec, [route.port]);
    if (fault) return fault;
  }
  return null;
}

/** Lists why the rule of a domain would not work for the services and the console under that domain. */
export function domainRuleFaults(state: State, policy: AccessPolicy, accessRule: DomainAccessRule): string[] {
  const ofServices = [...state.services.values()].flatMap(({ name, spec }) => {
    const misfit = whyRuleUnsuitable(policy, accessRule, spec);
    return misfit ? `service ${name}: ${misfit}` : [];
  });
  const published = consoleRoute(state);
  const clash =
    published &&
    domainCovers(accessRule.domain, published.domain) &&
    passwordRuleConflict(policy, published.domain, published.rule);
  return clash ? [...ofServices, clash] : ofServices;
}
