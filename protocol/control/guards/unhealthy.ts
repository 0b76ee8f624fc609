/** Finds an `x-shoal: {unhealthy: ...}` that is misspelled (rule C53). */

import { UNHEALTHY_POLICY_LABEL } from '../../base/formats/labels.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

export const unhealthySettingGuard: ChangeGuard = (_state, change) =>
  faultsPerService(change, ({ spec }) => {
    const setting = spec.Labels?.[UNHEALTHY_POLICY_LABEL];
    if (setting === undefined || setting === 'restart' || setting === 'keep') return null;
    return `label ${UNHEALTHY_POLICY_LABEL}: expected restart or keep, found '${setting}'`;
  });
