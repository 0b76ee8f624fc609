/** This host has no overlay network, or does not reach another host over it. No host publishes these faults. */
import type { HostId } from '../identity.ts';
import { hostName, hostState } from '../membership/view.ts';
import { blockOf } from '../network/lease.ts';
import { type Check, shoal } from './finding.ts';

export const overlayFault: Check<HostId> = (state, host) => {
  const { self, network } = state;
  const about = {
    kind: 'overlay-fault',
    severity: 'critical',
    done: 'tasks there are reached by published ports only',
    command: shoal('doctor', '--network'),
  } as const;
  if (host === self && network.failure !== null)
    return { ...about, text: `${hostName(state, self)} has no overlay network`, cause: network.failure };
  if (!network.up?.lost.includes(blockOf(state, host) ?? -1) || hostState(state, host) !== 'alive')
    return null;
  return {
    ...about,
    text: `${hostName(state, self)} does not reach the containers of ${hostName(state, host)}`,
    cause: 'a firewall blocks the overlay network, or another route leads to its addresses',
  };
};
