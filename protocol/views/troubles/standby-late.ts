/** A volume has too few recent standby copies, or one that could not take over, so the loss of its host would cost more than its settings say. */

import { standbyOf } from '../../auction/standby/info.ts';
import { askedVolumes } from '../../auction/standby/sets.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, shoal } from './finding.ts';

export const standbyLate: Check<ServiceReport> = (state, { service }) => {
  for (const volume of askedVolumes(state, service)) {
    const info = standbyOf(state, volume);
    const fault = info?.copies.find(({ stage, fault }) => stage === 'current' && fault)?.fault;
    if (fault && !info?.isLate)
      return {
        kind: 'standby-late',
        severity: 'warning',
        text: `the standby of ${volume} could not start its task`,
        cause: fault,
        done: 'shoal goes on copying, and tries to get the image once a minute',
        command: shoal('volume', 'ls'),
      };
    if (!info?.isLate) continue;
    const hasCopy = info.copies.some(({ stage }) => stage !== 'first');
    return {
      kind: 'standby-late',
      severity: 'warning',
      text: hasCopy ? `the standby of ${volume} is late` : `${volume} has no standby copy`,
      cause:
        info.why ??
        (hasCopy
          ? 'a copy takes longer than three intervals: raise `every`'
          : 'the first copy is still under way'),
      done: hasCopy ? 'shoal keeps the last whole copy, and goes on trying' : 'shoal goes on trying',
      command: shoal('volume', 'ls'),
    };
  }
  return null;
};
