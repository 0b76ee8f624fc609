import type { ServiceSpec } from '../../base/contract/spec.ts';
import { accessOf, accessRuleOf, isWithinOnly, textOfAccessRule } from '../../base/formats/access.ts';
import {
  ACCESS_LABEL,
  ACCESS_RULE_LABEL,
  EXPOSED_LABEL,
  EXPOSED_OPTIONS_LABEL,
} from '../../base/formats/labels.ts';
import { withLabels } from '../../model/services/write.ts';
import { leavesOpen, protects } from '../../network/domains/access/sites.ts';

/** Keeps what `shoal expose` has set in a specification that comes from a file. */
export function withExposed({ Labels = {} }: ServiceSpec, given: ServiceSpec): ServiceSpec {
  const keys = [EXPOSED_LABEL, EXPOSED_OPTIONS_LABEL].filter((key) => key in Labels);
  return keys.length === 0
    ? given
    : withLabels(given, Object.fromEntries(keys.map((key) => [key, Labels[key]])));
}

/** Gives `spec` the access rule of the first specification, if that has one. */
export const withAccessRuleOf = (
  { Labels = {} }: Pick<ServiceSpec, 'Labels'> = {},
  spec: ServiceSpec,
): ServiceSpec =>
  ACCESS_RULE_LABEL in Labels
    ? withLabels(spec, {
        [ACCESS_RULE_LABEL]: Labels[ACCESS_RULE_LABEL],
        [ACCESS_LABEL]: Labels[ACCESS_LABEL],
      })
    : spec;

/** Gives the running release the access rule of a pending release. Paths that the new `only` would open stay private until that release is in place. */
export function withAwaitedRule(held: ServiceSpec, next: ServiceSpec): ServiceSpec {
  const spec = withAccessRuleOf(next, held);
  const [before, after] = [accessRuleOf(held), accessRuleOf(next)];
  if (!before || !after?.only || before.only?.every((path) => isWithinOnly(after, path))) return spec;
  const { rule, only } = after;
  const staysOpen = (open: string): boolean =>
    !protects(after, open) && !only.some((path) => leavesOpen({ rule, except: [open] }, path));
  const text = textOfAccessRule({
    rule,
    only: before.only && [...new Set([...only, ...before.only])],
    except: before.except.filter(staysOpen),
  });
  return withLabels(spec, { [ACCESS_RULE_LABEL]: text, [ACCESS_LABEL]: accessOf(next) && text });
}
