/** Spoils the spread of a service by hand. */
import { CLAIM_PHASE } from '../../../protocol/rows/records/claim.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { claimOf, containerOf, hostOf } from './edit.ts';
import type { Proof } from './proof.ts';

export const SPREAD: Record<string, Proof> = {
  'a task goes to a host with the fewest other replicas': {
    wrote: (mesh) => {
      const host = hostOf(mesh, 1);
      const state = stateOf(host);
      const { row, body } = claimOf(mesh, 2);
      state.openSlots.set(row.id, { since: state.now, expected: host.id });
      const bid = { row: { ...row, origin: host.id }, body: { ...body, run: CLAIM_PHASE.bidding } };
      return { host, state, rows: [], gone: [], claims: [bid] };
    },
    says: /h1 bids for web, though h2 has fewer replicas/,
  },
  'no task moves back without a new cause': {
    wrote: (mesh) => {
      const [host, other] = [hostOf(mesh, 1), hostOf(mesh, 2)];
      const { row, body } = claimOf(mesh, 2);
      const move = (origin: string, to: string) => ({
        row: { ...row, origin },
        body: { ...body, container: origin, reason: { kind: 'moved', to } as const },
      });
      stateOf(host).local.rebalancing.arrivals.newcomers.clear();
      const claims = [move(other.id, host.id), move(host.id, other.id)];
      return { host, state: stateOf(host), rows: [], gone: [], claims };
    },
    says: /h1 gives .* back/,
  },
  'every service is even or has the risk': {
    doctor: (mesh) => {
      const { name } = containerOf(mesh, 2);
      const { containers } = hostOf(mesh, 2).engine;
      hostOf(mesh, 1).engine.containers.set(name, containers.get(name)!);
      containers.delete(name);
    },
    says: /shows no risk for web/,
  },
};
