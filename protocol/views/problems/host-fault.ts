/** A host reports a fault of its own, such as a store that it cannot write. */
import type { HostId } from '../../base/identity.ts';
import { hostBody, hostName, hostState } from '../../membership/verdict/view.ts';
import { agentFaults } from '../queries/hosts.ts';
import { type Check, shoal } from './finding.ts';

export const hostFault: Check<HostId> = (state, host) => {
  const faults = [...(host === state.self ? agentFaults(state) : []), ...(hostBody(state, host)?.shut ?? [])];
  if (faults.length === 0 || hostState(state, host) === 'failed') return null;
  return {
    kind: 'host-fault',
    severity: 'warning',
    text: `${hostName(state, host)} reports a fault`,
    cause: faults.join('; '),
    done: null,
    command: shoal('doctor'),
  };
};
