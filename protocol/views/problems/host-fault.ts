/** A host reports a fault of its own, such as a store that it cannot write. */

import type { HostId } from '../../base/identity.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostBody, hostName, hostState } from '../../membership/verdict/view.ts';
import { agentFaults } from '../queries/hosts.ts';
import type { ProblemCheck } from './finding.ts';

export const hostFaultProblem: ProblemCheck<HostId> = (state, host) => {
  const body = hostBody(state, host);
  // A read-only host cannot record its fault. The others see it as stalled.
  const ofAgent = host === state.self && state.commands.readOnly ? agentFaults(state) : body?.faults;
  const faults = [...(ofAgent ?? []), ...(body?.shut ?? [])];
  if (faults.length === 0 || hostState(state, host) === 'failed') return null;
  return {
    kind: 'host-fault',
    severity: 'warning',
    text: `${hostName(state, host)} reports a fault`,
    cause: faults.join('; '),
    done: null,
    command: shoalCommand('doctor'),
  };
};
