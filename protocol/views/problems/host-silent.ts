/** The agent of a host is not heard, but the host does not count as failed. */

import type { HostState } from '../../base/contract/hosts.ts';
import type { HostId } from '../../base/identity.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { hostName, hostState } from '../../membership/verdict/view.ts';
import { describeHostData } from './disk-full.ts';
import type { ProblemCheck } from './finding.ts';

const UNATTENDED = 'its tasks stay as long as they answer, and other hosts take over the rest';

const WORDS: Partial<Record<HostState, [cause: string, done: string | null]>> = {
  suspect: [
    'some of the hosts that monitor it are not receiving its heartbeats',
    'service names resolve to tasks on other hosts, as long as there are any',
  ],
  unknown: ['it has not been reachable since this agent started', null],
  stalled: ['its agent is hung, or cannot write to its disk', UNATTENDED],
  'agent-down': ['the machine answers, but its agent does not', UNATTENDED],
};

export const hostSilentProblem: ProblemCheck<HostId> = (state, host) => {
  const words = WORDS[hostState(state, host)];
  if (!words) return null;
  const [[cause, done], name] = [words, hostName(state, host)];
  const data = hostState(state, host) === 'stalled' ? describeHostData(state, host) : null;
  return {
    kind: 'host-silent',
    severity: 'warning',
    text: `${name} is not responding`,
    cause: data ? `${cause}; ${data}` : cause,
    done,
    fixes: [fixWithoutCommand(`check that ${name} is on and connected, and that its agent runs`)],
    command: shoalCommand('inspect', name),
  };
};
