import type { State } from '../../protocol/base/state.ts';
import { listHosts } from '../../protocol/views/queries/hosts.ts';
import { listServices } from '../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../protocol/views/queries/tasks.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/** Every host gives the same answers about services, tasks and hosts. */
export const sameAnswers: Check = {
  name: 'all hosts give the same answers',
  when: 'eventually',
  source: 'rule P1',
  look: (mesh) => {
    const [first, ...others] = alive(mesh);
    if (!first) return [];
    const wanted = answersOf(stateOf(first));
    return others.flatMap((host) => {
      const answers = answersOf(stateOf(host));
      const at = wanted.findIndex((line, i) => line !== answers[i]);
      if (at < 0 && answers.length === wanted.length) return [];
      return [`${first.name}: ${wanted[at] ?? 'nothing'}; ${host.name}: ${answers[at] ?? 'nothing'}`];
    });
  },
};

/** Each host ends these by its own clock, which may be wrong. */
const BY_OWN_CLOCK = { trialEndsAt: undefined, releaseFault: undefined, keepsCrashing: undefined };

/**
 * All answers of a host as text. Each host's own measurements are left out, and so is the reason of a pending
 * task, which may name the host's own loads.
 */
function answersOf(state: State): string[] {
  const services = listServices(state).map((info) => JSON.stringify({ ...info, ...BY_OWN_CLOCK }));
  const tasks = [...state.services.values()]
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .flatMap((service) => serviceTasks(state, service))
    .map(({ message: _message, ...info }) => JSON.stringify(info));
  const hosts = listHosts(state).map(({ id, name, address, state: seen, availability, labels, version }) =>
    JSON.stringify({ id, name, address, seen, availability, labels, version }),
  );
  return [...services, ...tasks, ...hosts];
}
