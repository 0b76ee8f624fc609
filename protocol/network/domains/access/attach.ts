/** Attaches access rules to names, and detaches them (rule E22). */

import type { AccessRuleChange } from '../../../base/contract/access.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import { accessRuleOf, formatAccessRule, readAccessRule } from '../../../base/formats/access.ts';
import { DOMAIN_ACCESS_LABEL } from '../../../base/formats/labels.ts';
import { domainNameFault, normalizeDomain } from '../../../base/formats/route.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { didYouMean } from '../../../base/text/nearest.ts';
import { domainRuleType, type StoredAccessRule } from '../../../model/objects/types/access.ts';
import { servedReleases } from '../served.ts';
import { type AccessPolicy, currentAccessPolicy, domainRuleFaults, passwordRuleConflict } from './fit.ts';
import { type DomainAccessRule, nonRedirectRoutes } from './names.ts';

type Attaching = Pick<AccessRuleChange, 'name' | 'domains' | 'removeDomains' | 'except'>;
type ObjectCommand = Extract<Command, { command: 'putObject' | 'removeObject' }>;

function inputFault(
  held: DomainAccessRule[],
  { name, domains = [], removeDomains = [], except }: Attaching,
): string | null {
  const wrong = domains.find((domain) => domainNameFault(domain) !== null);
  if (wrong !== undefined)
    return `--domain ${wrong}: write only a name, such as staging.example.com or '*.example.com'; for one path, give its service the label \`${DOMAIN_ACCESS_LABEL}: ${name}, only /PATH\``;
  if (except && domains.length === 0)
    return '--except opens a path of the names given with --domain: add --domain too';
  const accessRule = readAccessRule(formatAccessRule({ rule: 'any', except: except ?? [] }));
  if ('why' in accessRule) return `--except ${accessRule.why}`;
  const both = domains.find((domain) => removeDomains.includes(domain));
  if (both) return `${both} is given with both --domain and --rm-domain: keep one`;
  const own = held.filter(({ rule }) => rule === name).map(({ domain }) => domain);
  const stray = removeDomains.find((domain) => !own.includes(domain));
  return stray === undefined ? null : `the rule ${name} is not attached to ${stray}${didYouMean(stray, own)}`;
}

/** An earlier release may still have a rule that its service has dropped (rule E28). */
function conflictsOfEarlierReleases(state: State, policy: AccessPolicy): string[] {
  return [...state.services.values()].flatMap((service) => {
    const [, ...earlier] = servedReleases(state, service);
    return earlier.flatMap(({ spec }) =>
      nonRedirectRoutes(spec).flatMap(({ name }) => {
        const conflict = passwordRuleConflict(policy, name, accessRuleOf(spec)?.rule);
        return conflict ? `the earlier release of ${service.name}: ${conflict}` : [];
      }),
    );
  });
}

function newMisfit(state: State, before: AccessPolicy, after: AccessPolicy): string | undefined {
  const misfitsOf = (policy: AccessPolicy) => [
    ...policy.locks.flatMap((accessRule) => domainRuleFaults(state, policy, accessRule)),
    ...conflictsOfEarlierReleases(state, policy),
  ];
  const old = misfitsOf(before);
  return misfitsOf(after).find((misfit) => !old.includes(misfit));
}

/**
 * Returns the commands that attach and detach a rule, with the removals last. `value` is the rule as it will
 * be.
 */
export function attachRuleCommands(
  state: State,
  change: Attaching,
  value: StoredAccessRule | null,
): ObjectCommand[] | Failure {
  const domains = [...new Set(change.domains?.map(normalizeDomain))];
  const removeDomains = [...new Set(change.removeDomains?.map(normalizeDomain))];
  const before = currentAccessPolicy(state);
  const fault = inputFault(before.locks, { ...change, domains, removeDomains });
  if (fault) return failure('BAD_REQUEST', fault);
  const added = domains.map((domain): DomainAccessRule => {
    const held = before.locks.find((one) => one.domain === domain && one.rule === change.name);
    return { domain, rule: change.name, except: change.except ?? held?.except ?? [], stamp: 0 };
  });
  const kept = before.locks.filter(
    ({ domain }) => !domains.includes(domain) && !removeDomains.includes(domain),
  );
  const accessRules = [...added, ...kept];
  const { type, most = 0 } = domainRuleType;
  if (added.length > 0 && accessRules.length > most)
    return failure('BAD_REQUEST', `at most ${most} domains can have an access rule: use a wildcard`);
  const ruleOf = (name: string) => (name === change.name ? value : before.ruleOf(name));
  const misfit = newMisfit(state, before, { locks: accessRules, ruleOf });
  if (misfit) return failure('BAD_REQUEST', misfit);
  return [
    ...added.map(
      ({ domain, rule, except }): ObjectCommand => ({
        command: 'putObject',
        type,
        name: domain,
        value: { rule, except },
      }),
    ),
    ...removeDomains.map((name): ObjectCommand => ({ command: 'removeObject', type, name })),
  ];
}
