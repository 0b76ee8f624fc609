import { splitClaimId } from '../../protocol/base/slot.ts';
import { entryOf } from '../../protocol/rows/records/table.ts';
import type { Check } from './check.ts';

/** Until a restarted host has loaded its view, it starts only slots that its own stored claims held. */
export const restoredWaits: Check = {
  name: 'a restarted host hears others before it starts new tasks',
  when: 'anytime',
  source: 'rule C3',
  look: () => [],
  asked: (_mesh, _memory, { host, state, op }) => {
    if (op.op !== 'start' || state.local.isReady) return [];
    const { slot, generation } = splitClaimId(op.container.claim);
    if (entryOf(state.table, 'claim', slot, generation, host.id)) return [];
    return [`${host.name} starts ${op.container.name} before it has heard anybody`];
  },
};
