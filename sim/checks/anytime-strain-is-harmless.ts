import { singleTaskRequest } from '../../protocol/auction/candidates/candidates.ts';
import { moveOfferIn } from '../../protocol/auction/placement/moves.ts';
import { slotService } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { hostBody } from '../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { listProblems } from '../../protocol/views/problems/index.ts';
import type { Check } from './check.ts';
import { withStrain } from './room.ts';
import { begun } from './truth.ts';

/** Listing problems is slow. */
const EVERY_LOOKS = 30;

/**
 * A strained host offers a task only for the causes that any host has. `movesHaveCauses` shows that it stops
 * none.
 */
export const strainIsHarmless: Check = {
  name: 'strain moves no task, and a slow or busy host is no problem',
  when: 'anytime',
  source: 'rule V37',
  look(mesh, { looks }) {
    const [first] = looks % EVERY_LOOKS === 0 ? begun(mesh) : [];
    if (!first) return [];
    const isSame = problemsWith(first.state, []) === problemsWith(first.state, ['slow', 'processor']);
    return isSame ? [] : [`${first.host.name} has other problems if hosts are slow and busy`];
  },
  wrote: (_mesh, _memory, { host, state, claims }) =>
    claims.flatMap((claim) => {
      const to = moveOfferIn(claim)?.to;
      const service = state.services.get(slotService(claim.row.id));
      if (!to || !service || !hostBody(state, state.self)?.strain) return [];
      const { newcomers } = state.local.rebalancing.arrivals;
      if (newcomers.has(to) || singleTaskRequest(service, claim.row.id).spreadOver.length > 0) return [];
      const own = claimsOfHost(state, state.self).filter(
        ({ row, body }) => slotService(row.id) === service.id && body.run >= CLAIM_PHASE.started,
      );
      return own.length > 1 ? [] : `${host.name} is strained, and offers its only task of ${service.name}`;
    }),
};

/** Returns the keys of the problems that there would be if each host had this strain. */
function problemsWith(state: State, strain: string[]): string {
  return listProblems(withStrain(state, strain))
    .map(({ key }) => key)
    .join();
}
