/**
 * Keeps a wildcard's access rule in a stack's backup from locking the domains of other stacks (rule E22).
 * Pure.
 */

import { isWildcardDomain } from '../../../protocol/base/formats/route.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { domainRuleType, publishedConsoleType } from '../../../protocol/model/objects/types/access.ts';
import {
  accessRulesCovering,
  domainCovers,
  nonRedirectRoutes,
} from '../../../protocol/network/domains/access/names.ts';
import { ApiError } from '../../base/api-error.ts';
import { accessRuleDomain, type RestoreChange } from '../mesh-backup/change.ts';
import { accessRulesIn, type BackupContents, objectsInBackup } from '../mesh-backup/private-routes.ts';

const namesIn = (services: BackupContents['services']): string[] => [
  ...new Set(services.flatMap(({ spec }) => nonRedirectRoutes(spec).map(({ name }) => name))),
];

const namesOfOthers = (held: BackupContents, stack: string): string[] => [
  ...namesIn(held.services.filter(({ spec }) => spec.Labels?.[STACK_LABEL] !== stack)),
  ...objectsInBackup(held, publishedConsoleType).map(({ value }) => value.domain),
];

/**
 * Replaces a new wildcard rule that would cover other stacks' domains by rules on the stack's own domains.
 * Throws if those cannot stand in for it.
 */
export function narrowWildcardRule(
  change: RestoreChange,
  stack: string,
  stored: BackupContents,
  held: BackupContents,
): RestoreChange[] {
  const domain = accessRuleDomain(change);
  if (domain === null || change.action !== 'create' || !isWildcardDomain(domain)) return [change];
  const others = namesOfOthers(held, stack).filter((name) => domainCovers(domain, name));
  if (others.length === 0) return [change];
  const present = accessRulesIn(held);
  const missing = accessRulesIn(stored).filter((accessRule) =>
    present.every((one) => one.domain !== accessRule.domain),
  );
  return namesIn(stored.services).flatMap((name) => {
    const over = accessRulesCovering([...present, ...missing], name);
    const accessRule = over.find((one) => one.domain === domain);
    if (!accessRule) return [];
    // Only one rule can be attached to the name itself.
    const isTaken = over.some((one) => one !== accessRule && (one.domain === name || missing.includes(one)));
    if (isTaken || others.some((other) => domainCovers(name, other)))
      throw new ApiError(
        'NOT_ALLOWED',
        `${stack} needs the access rule ${accessRule.rule} on ${domain}, which would also cover ${shortList(others)}: move those sites, or attach the rule first with \`${shoalCommand('access', 'set', accessRule.rule, '--domain', domain)}\``,
      );
    const detail = `instead of ${domain}, which would also cover ${shortList(others)}`;
    return { ...change, name: `${domainRuleType.type} ${name}`, detail };
  });
}
