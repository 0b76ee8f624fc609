/** A host has no overlay network, or this host does not reach another host over it. No host publishes its blocked paths. */

import type { HostId } from '../../base/identity.ts';
import { hostBody, hostName, hostState } from '../../membership/verdict/view.ts';
import { blockOf } from '../../model/leases.ts';
import { type Check, shoal } from './finding.ts';

export const overlayFault: Check<HostId> = (state, host) => {
  const { self, network } = state;
  const about = {
    kind: 'overlay-fault',
    severity: 'critical',
    done: 'tasks there are reachable through published ports only',
    command: shoal('doctor', '--network'),
  } as const;
  if (hostState(state, host) !== 'alive') return null;
  const cause = host === self ? network.failure : hostBody(state, host)?.noOverlay;
  if (cause) return { ...about, text: `${hostName(state, host)} has no overlay network`, cause };
  if (!network.up?.lost.includes(blockOf(state, host) ?? -1)) return null;
  return {
    ...about,
    text: `${hostName(state, self)} cannot reach the containers of ${hostName(state, host)}`,
    cause: 'a firewall blocks the overlay network, or another route leads to its addresses',
  };
};
