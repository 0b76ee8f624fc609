import type { HostId } from '../../protocol/base/identity.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { type Check, remembering } from './check.ts';
import { overdue } from './steady.ts';
import { begun } from './truth.ts';

/** By core: since when each other host has had its verdict, as of the last look. */
const recall = remembering(() => new WeakMap<State, Map<HostId, Millis>>());
const since = remembering(() => new Map<string, Millis>());
/** In this time the news of one event may change a verdict several times. */
const SETTLED_MS = 20_000;

/** While nothing new happens, no host changes a verdict at every look. */
export const verdictsSettle: Check = {
  name: 'verdicts settle',
  when: 'anytime',
  source: 'rules V1, V2, V17',
  look: (mesh, memory) => {
    const changed = begun(mesh).flatMap(({ host, state }) => {
      const before = recall(memory).get(state);
      const now = new Map([...state.membership.peers].map(([id, { stateSince }]) => [id, stateSince]));
      recall(memory).set(state, now);
      return mesh.hosts
        .filter(({ id }) => before?.has(id) && before.get(id) !== now.get(id))
        .map((other) => `${host.name} keeps changing its verdict on ${other.name}`);
    });
    return overdue(mesh, memory, since(memory), changed, SETTLED_MS);
  },
};
