/**
 * The pauses of a standby take half of their limit or more, so a growing volume will soon get no more copies.
 */

import { volumesWantingStandby } from '../../auction/standby/sets.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { standbyPlan } from '../../model/volumes/standbys.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

export const longSyncPauseProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  for (const volume of volumesWantingStandby(state, service)) {
    const cause = standbyPlan(state, volume)?.warning;
    if (cause !== undefined)
      return {
        kind: 'long-pause',
        severity: 'warning',
        text: `the pauses needed to sync the standby of ${volume} are close to their time limit`,
        cause,
        done: 'shoal keeps syncing, but aborts each sync whose pause reaches the limit',
        command: shoalCommand('volume', 'ls'),
      };
  }
  return null;
};
