/** Lets a host misuse its load, by hand. */
import { hostBody } from '../../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../../protocol/rows/records/claim.ts';
import type { Wrote } from '../../../sim/checks/check.ts';
import { type Mesh, stateOf } from '../../../sim/mesh/mesh.ts';
import { claimOf, hostOf } from './edit.ts';
import type { Proof } from './proof.ts';

function written(mesh: Mesh, ...patches: Partial<ClaimBody>[]): Wrote {
  const host = hostOf(mesh, 1);
  const { row, body } = claimOf(mesh, 1);
  const claims = patches.map((patch) => ({ row, body: { ...body, ...patch } }));
  return { host, state: stateOf(host), rows: [], gone: [], claims };
}

export const LOADS: Record<string, Proof> = {
  'a task goes to a host with memory for it': {
    wrote: (mesh) => {
      const state = stateOf(hostOf(mesh, 1));
      state.membership.sentLoad = { cpuMille: 0, memoryMille: 990, containers: 1 };
      state.openSlots.set(claimOf(mesh, 1).row.id, { since: state.now, expected: state.self });
      return written(mesh, { run: CLAIM_PHASE.bidding });
    },
    says: /h1 bids for web without memory/,
  },
  'measured load causes few writes': {
    wrote: (mesh) => written(mesh, { usedBy: 1, usedBytes: 100 }, { usedBy: 1, usedBytes: 110 }),
    says: /from 100 to 110/,
  },
  'strain moves no task, and a slow or busy host is no problem': {
    wrote: (mesh) => {
      const state = stateOf(hostOf(mesh, 1));
      hostBody(state, state.self)!.strain = ['memory'];
      state.local.rebalancing.arrivals.newcomers.clear();
      return written(mesh, { reason: { kind: 'offered', to: hostOf(mesh, 2).id, term: 1 } });
    },
    says: /h1 is strained, and offers/,
  },
};
