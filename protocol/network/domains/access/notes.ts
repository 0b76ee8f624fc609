/** Says where a stack is more private, or less so, than its author may think. */

import type { AccessRuleChange } from '../../../base/contract/access.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import {
  accessRuleOf,
  accessRuleText,
  domainAccessLabelOf,
  PUBLIC_ACCESS,
  readAccessRule,
} from '../../../base/formats/access.ts';
import { normalizeDomain, routeKey } from '../../../base/formats/route.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { State } from '../../../base/state.ts';
import { shortList } from '../../../base/text/few-of.ts';
import { didYouMean } from '../../../base/text/nearest.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { knownUsers } from '../../../model/objects/users.ts';
import { portsOf } from '../../../model/services/read.ts';
import {
  domainAccessRules,
  domainAccessRulesOf,
  domainCovers,
  hasAccessRule,
  hasDomainRule,
  routesUnder,
} from './names.ts';

/** `written` is what a file or a command says about the service's own rule. */
export function stillProtectedNotes(state: State, spec: ServiceSpec, written: string | undefined): string[] {
  const own = readAccessRule(written ?? '');
  if ('why' in own) return [];
  return domainAccessRulesOf(state, spec)
    .filter(
      ({ except }) =>
        own.rule === PUBLIC_ACCESS || own.only || own.except.some((path) => !except.includes(path)),
    )
    .map(
      ({ domain, rule }) =>
        `the access rule ${rule} of ${domain} still covers ${spec.Name}: an admin can open a path with \`${shoalCommand('access', 'set', rule, '--domain', domain, '--except', 'PATH')}\``,
    );
}

/** `others` are the services that the deploy leaves as they are. */
export function accessBypassNotes(state: State, deployed: ServiceSpec[], others: ServiceSpec[]): string[] {
  const stack = deployed[0]?.Labels?.[STACK_LABEL];
  const members = [...deployed, ...others.filter(({ Labels }) => stack && Labels?.[STACK_LABEL] === stack)];
  const ports = members.flatMap((spec) =>
    portsOf(spec).map(({ PublishedPort, TargetPort }) => `${PublishedPort || TargetPort} of ${spec.Name}`),
  );
  if (ports.length === 0 || !members.some((spec) => hasAccessRule(state, spec))) return [];
  return [
    `access rules do not cover published ports (${[...new Set(ports)].join(', ')}): remove them from \`ports\` if they should be private too`,
  ];
}

/**
 * Lists the open routes under the domains of users with `--access`. For a user created by 0.4, the rule is
 * not attached to those domains.
 */
export function openDeployerRoutes(state: State, spec: ServiceSpec) {
  if (accessRuleText(spec) !== undefined || domainAccessLabelOf(spec) !== undefined) return [];
  const meant = knownUsers(state).flatMap(({ name: user, access: rule, domains }) =>
    rule === null ? [] : domains.map((domain) => ({ user, rule, domain })),
  );
  return meant
    .flatMap((one) => routesUnder(one.domain, spec).map((route) => ({ ...one, route })))
    .filter(({ route }) => !hasDomainRule(state, route.name));
}

export const openDeployerRouteNotes = (state: State, spec: ServiceSpec): string[] =>
  openDeployerRoutes(state, spec).map(
    ({ user, rule, route }) =>
      `anyone can visit ${routeKey(route)}, since the access rule ${rule} only covers the new names that ${user} deploys: an admin can protect it with \`${shoalCommand('access', 'set', rule, '--domain', route.name)}\``,
  );

/** Warns of the rules that this change replaces at its domains. Call this before the change. */
export const replacedRuleNotes = (state: State, { name, domains = [] }: AccessRuleChange): string[] =>
  domainAccessRules(state)
    .filter(({ domain, rule }) => rule !== name && domains.map(normalizeDomain).includes(domain))
    .map(
      ({ domain, rule }) =>
        `${name} replaces the access rule ${rule} at ${domain}, since only one can be attached there: to require both an address and a sign-in, put them into one rule`,
    );

/** Names the routes that lose their last rule. Call this before the change. */
export function nowPublicNotes(
  state: State,
  { domains = [], removeDomains = [] }: AccessRuleChange,
): string[] {
  const removed = removeDomains.map(normalizeDomain);
  const all = [...domainAccessRules(state).map(({ domain }) => domain), ...domains.map(normalizeDomain)];
  const kept = all.filter((domain) => !removed.includes(domain));
  const opened = [...state.services.values()]
    .filter(({ spec }) => accessRuleText(spec) === undefined || accessRuleOf(spec)?.only)
    .flatMap(({ spec }) => removed.flatMap((domain) => routesUnder(domain, spec)))
    .filter(({ name }) => !kept.some((domain) => domainCovers(domain, name)))
    .map(routeKey);
  return opened.length > 0 ? [`anyone can now visit ${shortList([...new Set(opened)])}`] : [];
}

export function uncheckedAuthServiceNote(state: State, service: string): string {
  const names = [...state.services.values()].map(({ name }) => name);
  return names.includes(service)
    ? `${service} does not answer yet, so shoal could not check that it turns strangers away: look at \`shoal status\` once it runs`
    : `there is no service ${service}, so nobody can sign in until you deploy it${didYouMean(service, names)}`;
}
