/** Says where a stack is more private, or less so, than its author may think. */

import type { RuleChange } from '../../../base/contract/access.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import {
  accessOf,
  accessRuleOf,
  accessRuleText,
  PUBLIC,
  readAccessRule,
} from '../../../base/formats/access.ts';
import { cleanName, routeKey } from '../../../base/formats/route.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { State } from '../../../base/state.ts';
import { fewOf } from '../../../base/text/few-of.ts';
import { hint } from '../../../base/text/nearest.ts';
import { knownUsers } from '../../../model/objects/users.ts';
import { portsOf } from '../../../model/services/read.ts';
import {
  covers,
  domainAccessRules,
  domainAccessRulesOf,
  hasDomainRule,
  isPrivate,
  routesUnder,
} from './names.ts';

/** `written` is what a file or a command says about the service's own rule. */
export function stillPrivateNotes(state: State, spec: ServiceSpec, written: string | undefined): string[] {
  const own = readAccessRule(written ?? '');
  if ('why' in own) return [];
  return domainAccessRulesOf(state, spec)
    .filter(
      ({ except }) => own.rule === PUBLIC || own.only || own.except.some((path) => !except.includes(path)),
    )
    .map(
      ({ domain, rule }) =>
        `the access rule ${rule} of ${domain} still covers ${spec.Name}: an admin can open a path with \`shoal access set ${rule} --domain '${domain}' --except PATH\``,
    );
}

/** `others` are the services that the deploy leaves as they are. */
export function openPortNotes(state: State, deployed: ServiceSpec[], others: ServiceSpec[]): string[] {
  const stack = deployed[0]?.Labels?.[STACK_LABEL];
  const members = [...deployed, ...others.filter(({ Labels }) => stack && Labels?.[STACK_LABEL] === stack)];
  const ports = members.flatMap((spec) =>
    portsOf(spec).map(({ PublishedPort, TargetPort }) => `${PublishedPort || TargetPort} of ${spec.Name}`),
  );
  if (ports.length === 0 || !members.some((spec) => isPrivate(state, spec))) return [];
  return [
    `access rules do not cover published ports (${[...new Set(ports)].join(', ')}): remove them from \`ports\` if they should be private too`,
  ];
}

/** Lists the open routes under the domains of users with `--access`. For a user created by 0.4, the rule is not attached to those domains. */
export function openUnderUsers(state: State, spec: ServiceSpec) {
  if (accessRuleText(spec) !== undefined || accessOf(spec) !== undefined) return [];
  const meant = knownUsers(state).flatMap(({ name: user, access: rule, domains }) =>
    rule === null ? [] : domains.map((domain) => ({ user, rule, domain })),
  );
  return meant
    .flatMap((one) => routesUnder(one.domain, spec).map((route) => ({ ...one, route })))
    .filter(({ route }) => !hasDomainRule(state, route.name));
}

export const userRuleNotes = (state: State, spec: ServiceSpec): string[] =>
  openUnderUsers(state, spec).map(
    ({ user, rule, route }) =>
      `anyone can visit ${routeKey(route)}, since the access rule ${rule} only covers the new names that ${user} deploys: an admin can protect it with \`shoal access set ${rule} --domain '${route.name}'\``,
  );

/** Warns of the rules that this change replaces at its domains. Call this before the change. */
export const replacedRuleNotes = (state: State, { name, domains = [] }: RuleChange): string[] =>
  domainAccessRules(state)
    .filter(({ domain, rule }) => rule !== name && domains.map(cleanName).includes(domain))
    .map(
      ({ domain, rule }) =>
        `${name} replaces the access rule ${rule} at ${domain}, since only one can be attached there: to require both an address and a sign-in, put them into one rule`,
    );

/** Names the routes that lose their last rule. Call this before the change. */
export function openedNotes(state: State, { domains = [], removeDomains = [] }: RuleChange): string[] {
  const removed = removeDomains.map(cleanName);
  const all = [...domainAccessRules(state).map(({ domain }) => domain), ...domains.map(cleanName)];
  const kept = all.filter((domain) => !removed.includes(domain));
  const opened = [...state.services.values()]
    .filter(({ spec }) => accessRuleText(spec) === undefined || accessRuleOf(spec)?.only)
    .flatMap(({ spec }) => removed.flatMap((domain) => routesUnder(domain, spec)))
    .filter(({ name }) => !kept.some((domain) => covers(domain, name)))
    .map(routeKey);
  return opened.length > 0 ? [`anyone can now visit ${fewOf([...new Set(opened)])}`] : [];
}

export function untriedAskNote(state: State, service: string): string {
  const names = [...state.services.values()].map(({ name }) => name);
  return names.includes(service)
    ? `${service} does not answer yet, so shoal could not check that it turns strangers away: look at \`shoal status\` once it runs`
    : `there is no service ${service}, so nobody can sign in until you deploy it${hint(service, names)}`;
}
