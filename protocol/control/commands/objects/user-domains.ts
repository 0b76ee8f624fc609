/** Attaches the rule of `shoal user add --access` to the user's domains (rule E22). */

import type { Failure } from '../../../base/contract/errors.ts';
import type { User } from '../../../base/contract/rights.ts';
import { failure } from '../../../base/failures/errors.ts';
import { accessRuleText } from '../../../base/formats/access.ts';
import { isStackOfUser } from '../../../base/formats/rights.ts';
import type { State } from '../../../base/state.ts';
import { shortList } from '../../../base/text/few-of.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { knownUsers } from '../../../model/objects/users.ts';
import { isFailure } from '../../../model/services/find.ts';
import { attachRuleCommands } from '../../../network/domains/access/attach.ts';
import { currentAccessPolicy } from '../../../network/domains/access/fit.ts';
import { domainCovers, hasDomainRule, nonRedirectRoutes } from '../../../network/domains/access/names.ts';
import { consoleRoute } from '../../../network/domains/routes.ts';
import { putObject } from './objects.ts';

const attachCommand = (rule: string, domain: string): string =>
  `\`${shoalCommand('access', 'set', rule, '--domain', domain)}\``;

/** Lists the sites under a domain that this rule does not wholly cover now. The console has no stack. */
function sitesWithout(state: State, rule: string, domain: string): { name: string; stack: string | null }[] {
  const sites = [...state.services.values()]
    .filter(({ spec }) => accessRuleText(spec) !== rule)
    .flatMap(({ spec, stack }) => nonRedirectRoutes(spec).map(({ name }) => ({ name, stack })));
  const published = consoleRoute(state);
  if (published && published.rule !== rule) sites.push({ name: published.domain, stack: null });
  return sites.filter(({ name }) => domainCovers(domain, name) && !hasDomainRule(state, name, rule));
}

const namesOf = (sites: { name: string }[]): string => shortList([...new Set(sites.map(({ name }) => name))]);

function droppedRuleNotes(state: State, { name, domains }: User, rule: string): string[] {
  return domains
    .filter((domain) => !hasDomainRule(state, domain))
    .map(
      (domain) =>
        `${name} no longer has --access, so anyone can visit its new sites at ${domain}: keep them private with ${attachCommand(rule, domain)}`,
    );
}

/** Returns a refusal, or a function that writes the rules and returns notes. */
export function prepareUserDomainRules(state: State, user: User): Failure | (() => string[]) {
  const { name, access, domains } = user;
  const held = knownUsers(state).find((one) => one.name === name);
  if (access === null) return () => (held?.access ? droppedRuleNotes(state, user, held.access) : []);
  const { locks, ruleOf } = currentAccessPolicy(state);
  const other = locks.find(({ domain, rule }) => domains.includes(domain) && rule !== access);
  if (other)
    return failure(
      'BAD_REQUEST',
      `${other.domain} has the access rule ${other.rule}: omit --access, or first run ${attachCommand(access, other.domain)}`,
    );
  const attached: string[] = [];
  const notes: string[] = [];
  for (const domain of domains) {
    const sites = sitesWithout(state, access, domain);
    const advice = attachCommand(access, domain);
    // Operators repeat the command to change a key, and that must not make any site private.
    const isRepeated = held?.access === access && held.domains.includes(domain);
    if (isRepeated && sites.length > 0) {
      notes.push(
        `${access} only covers what ${name} deploys at ${domain}: to cover ${namesOf(sites)} too, run ${advice}`,
      );
      continue;
    }
    const foreign = sites.filter(({ stack }) => !isStackOfUser(user, stack));
    if (foreign.length > 0)
      return failure(
        'BAD_REQUEST',
        `--access ${access} would also cover ${namesOf(foreign)}: give ${name} another domain than ${domain}, or first run ${advice}`,
      );
    attached.push(domain);
    if (sites.length > 0)
      notes.push(
        `${access} now also covers ${namesOf(sites)}: \`shoal access ls\` shows when the rule is in effect`,
      );
  }
  const commands = attachRuleCommands(state, { name: access, domains: attached }, ruleOf(access));
  if (isFailure(commands)) return commands;
  return () => {
    for (const command of commands) if (command.command === 'putObject') putObject(state, command);
    return notes;
  };
}
