import type { Millis } from '../../protocol/base/time.ts';
import { hostState, knownHosts } from '../../protocol/membership/verdict/view.ts';
import { type Check, remembering } from './check.ts';
import { isWell, overdue, secondVerdictMs } from './steady.ts';
import { begun, isDoubled } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/**
 * Two missed heartbeats, 6 s for a verdict by one observer, a last check, and time for the news to spread.
 */
const NOTICED_MS = 15_000;

/** No healthy host keeps judging another one alive whose agent has ended. */
export const deathIsNoticed: Check = {
  name: 'no host counts as alive for long without its agent',
  when: 'anytime',
  source: 'rule P9',
  look: (mesh, memory) => {
    const missed = begun(mesh)
      .filter(({ host }) => isWell(host))
      .flatMap(({ host, state }) => {
        const known = knownHosts(state);
        return mesh.hosts
          .filter((other) => !other.agent && !isDoubled(mesh, other.id) && known.includes(other.id))
          .filter((other) => ['alive', 'suspect'].includes(hostState(state, other.id)))
          .map(
            (other) => `${host.name} sees ${other.name} as ${hostState(state, other.id)}, which has no agent`,
          );
      });
    return overdue(mesh, memory, recall(memory), missed, NOTICED_MS + secondVerdictMs(mesh, memory));
  },
};
