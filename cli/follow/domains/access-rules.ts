/** Waits until every proxy has confirmed access rules. */
import type { AccessRuleSubject } from '../../../protocol/base/contract/access.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { accessRuleText, serviceOrTaskLabel } from '../../../protocol/base/formats/access.ts';
import { unconfirmedRuleMessage } from '../../../protocol/base/formats/domains.ts';
import { DOMAINS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { EXIT } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';
import { pollAgentUntil } from '../wait/look.ts';

/** Returns the exit code. A host that is not alive is reported, and not waited for. */
export async function untilProtected(
  context: Context,
  isOwn: (accessRule: AccessRuleSubject) => boolean,
): Promise<number> {
  const look = async () => (await context.call('GET /access', {})).data.locks.filter(isOwn);
  const isOver = ({ fault, unconfirmed }: AccessRuleSubject): boolean =>
    fault !== null || !unconfirmed.some(({ state }) => state === 'alive' || state === 'suspect');
  const accessRules = await pollAgentUntil(look, (all) => all.every(isOver), {
    timeoutMs: 60_000,
    everyMs: 250,
  });
  const faults = accessRules.flatMap((accessRule) => {
    if (accessRule.fault !== null) return `${accessRule.name}: ${accessRule.fault}`;
    return accessRule.unconfirmed.length > 0
      ? `${unconfirmedRuleMessage(accessRule)}, where visitors may still have their previous access; \`shoal access ls\` shows when the rule is in effect`
      : [];
  });
  for (const fault of faults) context.tell(`shoal: ${oneLine(fault)}`);
  return faults.length > 0 ? EXIT.failed : EXIT.done;
}

/**
 * Waits for the own rules of the services `protectedNames`, and for the rules of the domains that the
 * services `routed` have.
 */
export async function untilServicesProtected(
  context: Context,
  protectedNames: readonly string[],
  routed: readonly string[],
): Promise<number> {
  if (protectedNames.length + routed.length === 0) return EXIT.done;
  const isOwn = ({ name, services = [] }: AccessRuleSubject): boolean =>
    protectedNames.includes(name) || services.some((one) => routed.includes(one));
  return untilProtected(context, isOwn);
}

export function untilDeployProtected(context: Context, specs: readonly ServiceSpec[]): Promise<number> {
  const protectedNames = specs.flatMap((spec) => (accessRuleText(spec) === undefined ? [] : spec.Name));
  const routed = specs.flatMap((spec) => (serviceOrTaskLabel(spec, DOMAINS_LABEL) ? spec.Name : []));
  return untilServicesProtected(context, protectedNames, routed);
}
