/** A member runs a release before the previous one (rule K6). */

import { PREVIOUS_SHOAL_RELEASE } from '../../base/formats/releases.ts';
import type { HostId } from '../../base/identity.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { isTooOld, TOO_OLD_RISK_MESSAGE } from '../../membership/verdict/level.ts';
import { hostArgument, hostName, hostState } from '../../membership/verdict/view.ts';
import type { ProblemCheck } from './finding.ts';

export const hostTooOldProblem: ProblemCheck<HostId> = (state, host) => {
  if (!isTooOld(state, host)) return null;
  const word = hostArgument(state, host);
  const isFailed = hostState(state, host) === 'failed';
  const upgrade = { command: `shoal host upgrade ${word}`, does: 'upgrades its agent', loses: null };
  return {
    kind: 'host-too-old',
    severity: 'critical',
    text: `${hostName(state, host)} runs a version before ${PREVIOUS_SHOAL_RELEASE}, which is too old for this mesh`,
    cause: `it ${TOO_OLD_RISK_MESSAGE}`,
    done: 'containers keep running; changes to services are refused, and automatic failover, updates and expiry are suspended',
    fixes: isFailed
      ? [fixWithoutCommand(`start it and upgrade it, or remove it with \`shoal host rm ${word}\``)]
      : [upgrade],
    command: upgrade.command,
  };
};
