import { hostBody, knownHosts, ringMembers } from '../../protocol/membership/verdict/view.ts';
import { hasEntry } from '../../protocol/rows/records/table.ts';
import type { Mesh } from '../mesh/mesh.ts';
import type { Check } from './check.ts';
import { begun } from './truth.ts';

/**
 * A running host counts itself as a member and keeps no verdict about itself, unless operators removed it.
 */
export const selfIsMember: Check = {
  name: 'each host counts itself as a member',
  when: 'anytime',
  source: 'rule T2',
  look: (mesh: Mesh) =>
    begun(mesh).flatMap(({ host, state }) => {
      if (hasEntry(state.table, 'node', host.id, 'removed')) return [];
      // If the disk was full at the host's first start, its own record was never written.
      if (state.commands.readOnly !== null && !hostBody(state, host.id)) return [];
      if (!knownHosts(state).includes(host.id)) return [`${host.name} does not know itself`];
      if (state.membership.peers.has(host.id)) return [`${host.name} keeps a verdict on itself`];
      const isOut = !ringMembers(state).includes(host.id) && !hostBody(state, host.id)?.left;
      return isOut ? [`${host.name} is not in its own rings`] : [];
    }),
};
