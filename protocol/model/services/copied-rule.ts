/** Carries an access rule from one specification to another (rule E17). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { accessRuleText } from '../../base/formats/access.ts';
import { DOMAIN_ACCESS_LABEL, EFFECTIVE_ACCESS_LABEL } from '../../base/formats/labels.ts';
import { withSpecLabels } from './write.ts';

/** Gives `spec` the access rule of the first specification, if that has one. */
export const copyAccessRule = (
  { Labels = {} }: Pick<ServiceSpec, 'Labels'> = {},
  spec: ServiceSpec,
): ServiceSpec =>
  EFFECTIVE_ACCESS_LABEL in Labels
    ? withSpecLabels(spec, {
        [EFFECTIVE_ACCESS_LABEL]: Labels[EFFECTIVE_ACCESS_LABEL],
        [DOMAIN_ACCESS_LABEL]: Labels[DOMAIN_ACCESS_LABEL],
      })
    : spec;

/** A backup without an access rule does not end the present one. */
export const withRuleKeptByRestore = (held: ServiceSpec | undefined, saved: ServiceSpec): ServiceSpec =>
  copyAccessRule(accessRuleText(saved) === undefined ? held : undefined, saved);
