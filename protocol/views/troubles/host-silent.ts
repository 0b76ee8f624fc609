/** The agent of a host is not heard, but the host does not count as failed. */
import type { HostState } from '../../base/contract/hosts.ts';
import type { HostId } from '../../base/identity.ts';
import { hostName, hostState } from '../../membership/verdict/view.ts';
import { type Check, shoal } from './finding.ts';

const UNATTENDED = 'its tasks stay while they answer, and other hosts take the rest';

const WORDS: Partial<Record<HostState, [cause: string, done: string | null]>> = {
  suspect: ['some of its observers miss its heartbeats', 'DNS leaves it out while other tasks serve'],
  unknown: ['it has not been heard since this agent started', null],
  stalled: ['its agent hangs, or cannot write to its disk', UNATTENDED],
  'agent-down': ['the machine answers, but its agent does not', UNATTENDED],
};

export const hostSilent: Check<HostId> = (state, host) => {
  const words = WORDS[hostState(state, host)];
  if (!words) return null;
  const [[cause, done], name] = [words, hostName(state, host)];
  return {
    kind: 'host-silent',
    severity: 'warning',
    text: `${name} is silent`,
    cause,
    done,
    command: shoal('inspect', name),
  };
};
