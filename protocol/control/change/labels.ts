import type { ServiceSpec } from '../../base/contract/spec.ts';
import {
  accessRuleOf,
  domainAccessLabelOf,
  formatAccessRule,
  isInRuleScope,
} from '../../base/formats/access.ts';
import {
  ADDED_PROXY_OPTIONS_LABEL,
  ADDED_ROUTES_LABEL,
  DOMAIN_ACCESS_LABEL,
  EFFECTIVE_ACCESS_LABEL,
} from '../../base/formats/labels.ts';
import { copyAccessRule } from '../../model/services/copied-rule.ts';
import { withSpecLabels } from '../../model/services/write.ts';
import { leavesOpen, protectsPath } from '../../network/domains/access/sites.ts';

/** Keeps what `shoal expose` has set in a specification that comes from a file. */
export function withAddedRoutes({ Labels = {} }: ServiceSpec, given: ServiceSpec): ServiceSpec {
  const keys = [ADDED_ROUTES_LABEL, ADDED_PROXY_OPTIONS_LABEL].filter((key) => key in Labels);
  return keys.length === 0
    ? given
    : withSpecLabels(given, Object.fromEntries(keys.map((key) => [key, Labels[key]])));
}

/**
 * Gives the running release the access rule of a pending release. Paths that the new `only` would open stay
 * private until that release is in place.
 */
export function withPendingAccessRule(held: ServiceSpec, next: ServiceSpec): ServiceSpec {
  const spec = copyAccessRule(next, held);
  const [before, after] = [accessRuleOf(held), accessRuleOf(next)];
  if (!before || !after?.only || before.only?.every((path) => isInRuleScope(after, path))) return spec;
  const { rule, only } = after;
  const staysOpen = (open: string): boolean =>
    !protectsPath(after, open) && !only.some((path) => leavesOpen({ rule, except: [open] }, path));
  const text = formatAccessRule({
    rule,
    only: before.only && [...new Set([...only, ...before.only])],
    except: before.except.filter(staysOpen),
  });
  return withSpecLabels(spec, {
    [EFFECTIVE_ACCESS_LABEL]: text,
    [DOMAIN_ACCESS_LABEL]: domainAccessLabelOf(next) && text,
  });
}
