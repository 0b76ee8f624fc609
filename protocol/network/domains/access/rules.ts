/**
 * Changes access rules and publishes the console. Each function returns the command, or why it is refused.
 */

import type { AccessRuleChange, AccessRuleList } from '../../../base/contract/access.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { failure } from '../../../base/failures/errors.ts';
import { accessRuleOf, PUBLIC_ACCESS } from '../../../base/formats/access.ts';
import { isPortText } from '../../../base/formats/route.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { didYouMean } from '../../../base/text/nearest.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { loadObjects } from '../../../model/objects/store.ts';
import {
  accessRuleType,
  CONSOLE_OBJECT_NAME,
  needsSignIn,
  publishedConsoleType,
  type StoredAccessRule,
} from '../../../model/objects/types/access.ts';
import { routesOf } from '../../../model/services/routes.ts';
import { proxyPortsFault } from '../ports.ts';
import { domainsOf } from '../routes.ts';
import { authServiceText } from '../visits.ts';
import { attachRuleCommands } from './attach.ts';
import { currentAccessPolicy, passwordRuleConflict } from './fit.ts';
import { accessRuleInfo, allRuleBindings } from './guards.ts';

const refused = (why: string): Failure => failure('BAD_REQUEST', why);
const NO_RULE: StoredAccessRule = { allow: [], users: [], ask: null, headers: [] };

export const listAccessRules = (state: State): AccessRuleList => ({
  rules: loadObjects(state, accessRuleType)
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, value }) => {
      const { allow, users, ask, headers } = value ?? NO_RULE;
      return {
        name,
        allow,
        headers,
        users: users.map((user) => user.name),
        ask: ask && authServiceText(ask),
      };
    }),
  locks: allRuleBindings(state).map((guard) => accessRuleInfo(state, guard)),
});

/** Returns the rule, or why it cannot be used. */
export function findAccessRule(state: State, name: string): StoredAccessRule | string {
  const all = loadObjects(state, accessRuleType);
  const found = all.find((one) => one.name === name);
  if (found)
    return (
      found.value ??
      `this host has not received the key to decrypt the access rule ${name} yet: try again, or use another host`
    );
  return `there is no access rule ${name}: create it with \`${shoalCommand('access', 'set', name)}\`${didYouMean(
    name,
    all.map((one) => one.name),
  )}`;
}

/** Returns why a rule does not suit a service, or null. */
export function accessRuleFault(rule: StoredAccessRule, spec: ServiceSpec): string | null {
  if (rule.ask?.service === spec.Name && !accessRuleOf(spec)?.only)
    return 'its access rule checks visitors with this same service (--ask), so nobody could sign in: remove the rule from this service';
  const plain =
    needsSignIn(rule) && routesOf(spec).find(({ isPlain, redirect }) => isPlain && redirect === null);
  return plain
    ? `passwords and cookies for http://${plain.name} would be sent unencrypted: use HTTPS, or a rule with only --allow`
    : null;
}

function faultOf(state: State, name: string, rule: StoredAccessRule): string | null {
  if (name === PUBLIC_ACCESS) return `'${PUBLIC_ACCESS}' is reserved and means no rule: choose another name`;
  if (rule.users.length > 0 && rule.ask)
    return "a rule cannot have both users and --ask: remove one of the two with --rm-user or --ask ''";
  if (rule.headers.length > 0 && !rule.ask)
    return '--header specifies a header in the response from the --ask service: add --ask too';
  if (!needsSignIn(rule) && rule.allow.length === 0)
    return 'the rule would admit everybody: give it --allow, --user or --ask';
  const faults = allRuleBindings(state)
    .filter((guard) => guard.rule === name && !guard.ofDomain)
    .map(({ service }) => {
      if (!service)
        return needsSignIn(rule)
          ? null
          : 'the published console needs a rule that signs people in: run `shoal console unpublish` first';
      const misfit = accessRuleFault(rule, service.spec);
      return misfit && `service ${service.name}: ${misfit}`;
    });
  return faults.find((fault) => fault !== null) ?? null;
}

const ASKED = /^([a-z\d][\w.-]{0,62}):(\d+)((?:\/[\w.~@+=-]*){0,20})$/i;

/** `user`: has the hash of the password */
export function setAccessRuleCommands(
  state: State,
  change: Omit<AccessRuleChange, 'user'>,
  user?: StoredAccessRule['users'][number],
): { value: StoredAccessRule; commands: Command[] } | Failure {
  const { name, removeUsers = [] } = change;
  const held = loadObjects(state, accessRuleType).some((one) => one.name === name)
    ? findAccessRule(state, name)
    : NO_RULE;
  if (typeof held === 'string') return refused(held);
  const names = held.users.map((one) => one.name);
  const stranger = removeUsers.find((one) => !names.includes(one));
  if (stranger !== undefined)
    return refused(`the rule ${name} has no user ${stranger}${didYouMean(stranger, names)}`);
  const [, service = '', port = '', path = ''] = ASKED.exec(change.ask ?? '') ?? [];
  if (change.ask && !isPortText(port))
    return refused('--ask: write SERVICE:PORT[/PATH], such as auth_proxy:4180');
  const given = change.ask ? { service, port: Number(port), path, mustRefuse: true } : null;
  const ask = change.ask === undefined ? held.ask : given;
  const users = [
    ...held.users.filter((one) => ![...removeUsers, user?.name].includes(one.name)),
    ...(user ? [user] : []),
  ];
  const value = {
    allow: change.allow ?? held.allow,
    users,
    ask,
    headers: change.headers ?? (ask ? held.headers : []),
  };
  if (needsSignIn(held) && !needsSignIn(value) && removeUsers.length > 0 && change.allow === undefined)
    return refused(
      `${name} would lose its last user, and no longer ask for a password: add another user, or specify the address ranges with --allow`,
    );
  const fault = faultOf(state, name, value);
  // A rule that a restore has not brought back can still be detached.
  const isOnlyDetached =
    fault !== null &&
    sameValue(value, NO_RULE) &&
    held === NO_RULE &&
    change.removeDomains &&
    !change.domains;
  if (fault && !isOnlyDetached) return refused(fault);
  const ofDomains = attachRuleCommands(state, change, value);
  if (!Array.isArray(ofDomains)) return ofDomains;
  if (isOnlyDetached) return { value, commands: ofDomains };
  return {
    value,
    commands: [{ command: 'putObject', type: accessRuleType.type, name, value }, ...ofDomains],
  };
}

export function removeRuleCommand(state: State, name: string): Command | Failure {
  const [guard] = allRuleBindings(state).filter(({ rule }) => rule === name);
  const held = domainsOf(state)
    .flatMap(({ routes }) => routes)
    .find(({ spec }) => accessRuleOf(spec)?.rule === name);
  if (!guard && held)
    return refused(
      `the access rule ${name} still protects the earlier release of ${held.service.name}: first deploy a release that works`,
    );
  if (!guard) return { command: 'removeObject', type: accessRuleType.type, name };
  if (guard.ofDomain)
    return refused(
      `${guard.name} has the access rule ${name}: first run \`${shoalCommand('access', 'set', name, '--rm-domain', guard.name)}\``,
    );
  const advice = guard.service
    ? `give it another rule, or \`${PUBLIC_ACCESS}\``
    : 'run `shoal console unpublish` first';
  return refused(`${guard.name} has the access rule ${name}: ${advice}`);
}

export function publishConsoleCommand(
  state: State,
  value: { domain: string; rule: string },
): Command | Failure {
  const rule = findAccessRule(state, value.rule);
  if (typeof rule === 'string') return refused(rule);
  if (!needsSignIn(rule))
    return refused(`the console needs a rule that signs people in: give ${value.rule} --user or --ask`);
  const clash = passwordRuleConflict(currentAccessPolicy(state), value.domain, value.rule);
  if (clash) return refused(clash);
  const taken = proxyPortsFault([...state.services.values()].map(({ spec }) => spec));
  if (taken) return refused(taken);
  const [route] = domainsOf(state).find(({ name }) => name === value.domain)?.routes ?? [];
  if (route)
    return refused(
      `${value.domain} belongs to service ${route.service.name}: the console needs a name of its own`,
    );
  return { command: 'putObject', type: publishedConsoleType.type, name: CONSOLE_OBJECT_NAME, value };
}
