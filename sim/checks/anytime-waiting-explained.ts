import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { serviceTasks } from '../../protocol/views/queries/tasks.ts';
import { type Check, lasting, remembering } from './check.ts';
import { waitingTasks } from './suitable.ts';
import { inTurn } from './truth.ts';

/** An auction needs no explanation while it takes its usual time. */
const MAX_UNEXPLAINED_MS = 15_000;

const recall = remembering(() => new WeakMap<State, Map<string, Millis>>());

/** Also during faults, no task stays pending without a message. */
export const waitingExplained: Check = {
  name: 'every waiting task has a reason',
  when: 'anytime',
  source: 'rule P6',
  look: (mesh, memory) =>
    inTurn(mesh, memory).flatMap(({ host, state }) => {
      const services = new Set(waitingTasks(mesh, state).map(({ service }) => service));
      // The agent must not be charged for the work of a check.
      const unmetered = { ...state, effort: { ...state.effort } };
      const unexplained = [...services]
        .flatMap((service) => serviceTasks(unmetered, service))
        .filter((task) => task.state === 'pending' && !task.message)
        .map(({ name }) => name);
      const since = lasting(recall(memory).get(state) ?? new Map(), state.now, unexplained);
      recall(memory).set(state, since);
      return [...since]
        .filter(([, from]) => state.now - from > MAX_UNEXPLAINED_MS)
        .map(([name]) => `${host.name} does not say why ${name} waits`);
    }),
};
