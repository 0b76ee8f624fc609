/** Finds an `x-shoal: {unhealthy: ...}` that is misspelled (rule C53). */

import { UNHEALTHY_LABEL } from '../../base/formats/labels.ts';
import { faultsOfEach, type Guard } from './change.ts';

export const unhealthySetting: Guard = (_state, change) =>
  faultsOfEach(change, ({ spec }) => {
    const setting = spec.Labels?.[UNHEALTHY_LABEL];
    if (setting === undefined || setting === 'restart' || setting === 'keep') return null;
    return `label ${UNHEALTHY_LABEL}: expected restart or keep, found '${setting}'`;
  });
