import type { Millis } from '../../protocol/base/time.ts';
import { hostState } from '../../protocol/membership/verdict/view.ts';
import { type Check, remembering } from './check.ts';
import { isWell, overdue } from './steady.ts';
import { begun, isDoubled } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
const NOTICED_MS = 15_000;

/** No healthy host keeps judging another one alive whose write hangs, and that one starts no second write. */
export const hungIsStalled: Check = {
  name: 'no host counts as alive for long while its write hangs',
  when: 'anytime',
  source: 'rules V19, R8',
  look: (mesh, memory) => {
    const hung = mesh.hosts.filter(
      ({ id, disk }) => disk.hung && disk.underWay.size > 0 && !isDoubled(mesh, id),
    );
    const missed = hung.flatMap((other) =>
      begun(mesh)
        .filter(({ host, state }) => isWell(host) && hostState(state, other.id) === 'alive')
        .map(({ host }) => `${host.name} sees ${other.name} as alive, whose write hangs`),
    );
    const overlaps = hung
      .filter(({ disk }) => disk.underWay.size > 1)
      .map(({ name }) => `${name} has two writes under way`);
    return [...overlaps, ...overdue(mesh, memory, recall(memory), missed, NOTICED_MS)];
  },
};
