/**
 * A volume has too few recent standby copies, or one that a failover could not use, so the loss of its host
 * would cost more than its settings say.
 */

import { standbyInfoOf } from '../../auction/standby/info.ts';
import { volumesWantingStandby } from '../../auction/standby/sets.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

export const standbyLateProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  for (const volume of volumesWantingStandby(state, service)) {
    const info = standbyInfoOf(state, volume);
    const fault = info?.copies.find(({ stage, fault }) => stage === 'current' && fault)?.fault;
    if (fault && !info?.isLate)
      return {
        kind: 'standby-late',
        severity: 'warning',
        text: `the standby host of ${volume} would not be able to start the task after a failover`,
        cause: fault,
        done: 'shoal keeps syncing, and tries to get the image once a minute',
        command: shoalCommand('volume', 'ls'),
      };
    if (!info?.isLate) continue;
    const hasCopy = info.copies.some(({ stage }) => stage !== 'first');
    return {
      kind: 'standby-late',
      severity: 'warning',
      text: hasCopy ? `the standby of ${volume} is behind` : `${volume} has no standby copy`,
      cause:
        info.why ??
        (hasCopy
          ? 'a sync takes longer than three intervals: raise `every`'
          : 'the first sync is still in progress'),
      done: hasCopy ? 'shoal keeps the last complete copy, and continues trying' : 'shoal keeps trying',
      command: shoalCommand('volume', 'ls'),
    };
  }
  return null;
};
