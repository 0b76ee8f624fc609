/** Attaches the rule of `shoal user add --access` to the user's domains (rule E22). */

import type { Failure } from '../../../base/contract/errors.ts';
import type { User } from '../../../base/contract/rights.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { State } from '../../../base/state.ts';
import { fewOf } from '../../../base/text/few-of.ts';
import { LEVEL, meshLevel } from '../../../membership/verdict/level.ts';
import { isFailure } from '../../../model/services/find.ts';
import { attachingRule } from '../../../network/domains/access/attach.ts';
import { policyOf } from '../../../network/domains/access/fit.ts';
import { routesUnder } from '../../../network/domains/access/names.ts';
import { putObject } from './objects.ts';

/** Returns a refusal, or a function that writes the rules and returns notes. */
export function lockingUserDomains(
  state: State,
  { name, access, domains }: User,
): Failure | (() => string[]) {
  if (access === null) return () => [];
  if (meshLevel(state) < LEVEL)
    return () => [
      `${access} only covers what ${name} deploys: upgrade all hosts, and run this command again`,
    ];
  const { locks, ruleOf } = policyOf(state);
  const other = locks.find(({ domain, rule }) => domains.includes(domain) && rule !== access);
  if (other)
    return failure(
      'BAD_REQUEST',
      `${other.domain} has the access rule ${other.rule}: omit --access, or first run \`shoal access set ${access} --domain '${other.domain}'\``,
    );
  const commands = attachingRule(state, { name: access, domains }, ruleOf(access));
  if (isFailure(commands)) return commands;
  const fresh = domains.filter((domain) => !locks.some((lock) => lock.domain === domain));
  const routes = [...state.services.values()].flatMap(({ spec }) =>
    fresh.flatMap((domain) => routesUnder(domain, spec)),
  );
  const names = [...new Set(routes.map((route) => route.name))];
  return () => {
    for (const command of commands) if (command.command === 'putObject') putObject(state, command);
    if (names.length === 0) return [];
    return [
      `${access} now also covers ${fewOf(names)}: \`shoal access ls\` shows when the rule is in effect`,
    ];
  };
}
