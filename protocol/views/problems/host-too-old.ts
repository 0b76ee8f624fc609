/** A member runs a release before the previous one (rule K6). */

import { PREVIOUS_RELEASE } from '../../base/formats/releases.ts';
import type { HostId } from '../../base/identity.ts';
import { isTooOld, TOO_OLD_RISK } from '../../membership/verdict/level.ts';
import { hostName, hostState, hostWord } from '../../membership/verdict/view.ts';
import type { Check } from './finding.ts';

export const hostTooOld: Check<HostId> = (state, host) => {
  if (!isTooOld(state, host)) return null;
  const word = hostWord(state, host);
  const isFailed = hostState(state, host) === 'failed';
  const advice = isFailed ? `; start it first, or remove it with \`shoal host rm ${word}\`` : '';
  return {
    kind: 'host-too-old',
    severity: 'critical',
    text: `${hostName(state, host)} runs a version before ${PREVIOUS_RELEASE}, which is too old for this mesh`,
    cause: `it ${TOO_OLD_RISK}${advice}`,
    done: 'containers keep running; changes to services are refused, and automatic failover, updates and expiry are suspended',
    command: `shoal host upgrade ${word}`,
  };
};
