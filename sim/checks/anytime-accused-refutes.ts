import type { Millis } from '../../protocol/base/time.ts';
import { votesAbout } from '../../protocol/membership/verdict/verdict.ts';
import { hostState } from '../../protocol/membership/verdict/view.ts';
import { type Check, remembering } from './check.ts';
import { isWell, overdue } from './steady.ts';
import { begun } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/** Time for the pause between two refutations, one turn of the loop and a slow disk. */
const ANSWER_MS = 4_000;

/** A host that two or more others accuse refutes them with a higher incarnation. */
export const accusedRefutes: Check = {
  name: 'a host refutes false accusations',
  when: 'anytime',
  source: 'rule V15',
  look: (mesh, memory) => {
    const silent = begun(mesh)
      .filter(({ host, state }) => isWell(host) && state.commands.readOnly === null)
      .flatMap(({ host, state }) => {
        const accusers = [...votesAbout(state, host.id)].filter(
          ([by, { says }]) => says !== 'alive' && hostState(state, by) !== 'failed',
        );
        // A host backs off its refutations while none of its accusers can reach it: they would only accuse it
        // again.
        const isAnyNear = accusers.some(([by]) => state.gossip.peers.has(by));
        return accusers.length < 2 || !isAnyNear
          ? []
          : [`${host.name} does not refute the accusations of incarnation ${state.membership.incarnation}`];
      });
    return overdue(mesh, memory, recall(memory), silent, ANSWER_MS);
  },
};
