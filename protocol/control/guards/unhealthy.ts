/** Finds an `x-shoal: {unhealthy: ...}` that is misspelled, or that an older host would ignore (rule C53). */

import { UNHEALTHY_LABEL } from '../../base/formats/labels.ts';
import { refuseUntilUpgraded } from '../../membership/verdict/level.ts';
import { faultsOfEach, type Guard } from './change.ts';

export const unhealthySetting: Guard = (state, change) =>
  faultsOfEach(change, ({ spec }) => {
    const setting = spec.Labels?.[UNHEALTHY_LABEL];
    if (setting === undefined) return null;
    if (setting !== 'restart' && setting !== 'keep')
      return `label ${UNHEALTHY_LABEL}: expected restart or keep, found '${setting}'`;
    return refuseUntilUpgraded(state, `x-shoal: {unhealthy: ${setting}}`)?.message;
  });
