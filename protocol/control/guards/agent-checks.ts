/** Finds an `x-shoal` check that the agents could not perform (rule C31). */

import { HTTP_CHECK_SYNTAX, httpCheckOf, readHttpCheck } from '../../base/formats/check.ts';
import { HTTP_CHECK_LABEL } from '../../base/formats/labels.ts';
import { hasNoNetwork } from '../../model/services/options/network-mode.ts';
import type { ChangeGuard } from './change.ts';
import { faultsPerService } from './change.ts';

export const httpCheckGuard: ChangeGuard = (_state, change) =>
  faultsPerService(change, ({ spec }) => {
    const check = httpCheckOf(spec);
    if (check === undefined) return null;
    if (!readHttpCheck(check)) return `label ${HTTP_CHECK_LABEL}: write ${HTTP_CHECK_SYNTAX}`;
    return hasNoNetwork(spec)
      ? 'the agent cannot check a task that has no network: use `healthcheck` instead of `check`'
      : null;
  });
