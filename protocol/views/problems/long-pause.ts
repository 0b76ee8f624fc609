/** The pauses of a standby take half of their limit or more, so a growing volume will soon get no more copies. */

import { askedVolumes } from '../../auction/standby/sets.ts';
import { planOf } from '../../model/volumes/standbys.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, shoal } from './finding.ts';

export const longPause: Check<ServiceReport> = (state, { service }) => {
  for (const volume of askedVolumes(state, service)) {
    const cause = planOf(state, volume)?.warning;
    if (cause !== undefined)
      return {
        kind: 'long-pause',
        severity: 'warning',
        text: `the pauses needed to sync the standby of ${volume} are close to their time limit`,
        cause,
        done: 'shoal keeps syncing, but aborts each sync whose pause reaches the limit',
        command: shoal('volume', 'ls'),
      };
  }
  return null;
};
