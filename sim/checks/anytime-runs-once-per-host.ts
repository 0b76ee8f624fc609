import { claimId } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import type { Check } from './check.ts';
import { serving } from './truth.ts';

/** A container that was given up only in this turn still ran when the host decided to bid. */
const TURN_MS = 200;

/**
 * A host does not bid for a slot whose container it runs. It adopts that container instead of starting a
 * second one.
 */
export const runsOncePerHost: Check = {
  name: 'no host bids for a slot whose container it runs',
  when: 'anytime',
  source: 'rules C11, R5',
  look: () => [],
  wrote: (_mesh, _memory, { host, state, claims }) =>
    claims
      .filter(({ body }) => body.run === CLAIM_PHASE.bidding && !body.ran)
      .flatMap(({ row }) => {
        const own = serving(host).find(
          ({ claim, name }) => claim === claimId(row.id, row.group) && state.local.containers.has(name),
        );
        return own && !isGoing(state, own.name)
          ? [`${host.name} bids for ${row.id}, though ${own.name} serves it`]
          : [];
      }),
};

function isGoing(state: State, name: string): boolean {
  const ending = state.local.ending.get(name);
  if (!ending) return false;
  return ending.asked || ending.stopAt - state.config.tunables.drainMs < state.now - TURN_MS;
}
