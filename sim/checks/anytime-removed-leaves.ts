import type { Millis } from '../../protocol/base/time.ts';
import { isRemovedHost } from '../../protocol/rows/records/merge.ts';
import { type Check, remembering } from './check.ts';
import { overdue } from './steady.ts';
import { begun } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/** Time to send a last row and to end the agent. */
const LEAVES_MS = 5_000;

/**
 * A host that was removed while it was away leaves the mesh once it hears of that, and can write to its disk.
 */
export const removedLeaves: Check = {
  name: 'a removed host leaves the mesh',
  when: 'anytime',
  source: 'rule T2',
  look: (mesh, memory) => {
    const here = begun(mesh)
      .filter(({ host, state }) => isRemovedHost(state.table, host.id) && state.commands.readOnly === null)
      .map(({ host }) => `${host.name} is still in the mesh though it knows that it was removed`);
    return overdue(mesh, memory, recall(memory), here, LEAVES_MS);
  },
};
