/** The agent of a host runs, but its container engine does not answer. */

import type { HostId } from '../../base/identity.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isEngineGone } from '../../membership/verdict/endpoints.ts';
import { hostName, hostState } from '../../membership/verdict/view.ts';
import type { ProblemCheck } from './finding.ts';

export const engineDownProblem: ProblemCheck<HostId> = (state, host) => {
  const cause = (host === state.self && state.local.engineDown) || null;
  if (hostState(state, host) === 'failed' || (cause === null && !isEngineGone(state, host))) return null;
  const name = hostName(state, host);
  return {
    kind: 'engine-down',
    severity: 'critical',
    text: `the container engine of ${name} does not answer`,
    cause,
    done: 'the host accepts no new tasks, and other hosts take over any of its tasks that no longer answer',
    command: shoalCommand('ps', '--host', name),
  };
};
