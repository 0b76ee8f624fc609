/** Refuses a check that the agents could not make (rule C31). */
import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { hasNoNetwork } from '../services/options/network-mode.ts';
import { CHECK_FORMS, checkOf, readCheck } from '../shared/check.ts';
import { failure } from '../shared/errors.ts';
import { CHECK_LABEL } from '../shared/labels.ts';

export function refuseChecks(specs: readonly ServiceSpec[]): Failure | null {
  const checked = specs.filter((spec) => checkOf(spec) !== undefined);
  for (const spec of checked) {
    if (!readCheck(checkOf(spec) ?? ''))
      return failure('BAD_SPEC', `service ${spec.Name}: label ${CHECK_LABEL}: write ${CHECK_FORMS}`);
    if (hasNoNetwork(spec))
      return failure(
        'BAD_SPEC',
        `service ${spec.Name}: no agent reaches a task without a network: use healthcheck in place of check`,
      );
  }
  return null;
}
