/** Finds an `x-shoal` check that the agents could not perform (rule C31). */

import { CHECK_FORMS, checkOf, readCheck } from '../../base/formats/check.ts';
import { CHECK_LABEL } from '../../base/formats/labels.ts';
import { hasNoNetwork } from '../../model/services/options/network-mode.ts';
import type { Guard } from './change.ts';
import { faultsOfEach } from './change.ts';

export const agentChecks: Guard = (_state, change) =>
  faultsOfEach(change, ({ spec }) => {
    const check = checkOf(spec);
    if (check === undefined) return null;
    if (!readCheck(check)) return `label ${CHECK_LABEL}: write ${CHECK_FORMS}`;
    return hasNoNetwork(spec)
      ? 'the agent cannot check a task that has no network: use `healthcheck` instead of `check`'
      : null;
  });
