import type { ServiceSpec } from '../../base/contract/spec.ts';
import {
  ACCESS_LABEL,
  ACCESS_RULE_LABEL,
  EXPOSED_LABEL,
  EXPOSED_OPTIONS_LABEL,
} from '../../base/formats/labels.ts';
import { withLabels } from '../../model/services/write.ts';

/** Keeps what `shoal expose` has set in a specification that comes from a file. */
export function withExposed({ Labels = {} }: ServiceSpec, given: ServiceSpec): ServiceSpec {
  const keys = [EXPOSED_LABEL, EXPOSED_OPTIONS_LABEL].filter((key) => key in Labels);
  return keys.length === 0
    ? given
    : withLabels(given, Object.fromEntries(keys.map((key) => [key, Labels[key]])));
}

/** Gives a specification the rule of another, if that has one. */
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
