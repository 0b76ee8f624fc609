import { serviceTasks } from '../../protocol/views/queries/tasks.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

export const openSlotsExplained: Check = {
  name: 'an unfilled slot shows a reason',
  when: 'eventually',
  source: 'rule P6',
  look: (mesh) =>
    alive(mesh).flatMap((host) => {
      const state = stateOf(host);
      return [...state.services.values()]
        .flatMap((service) => serviceTasks(state, service))
        .filter((task) => ['pending', 'failed', 'lost'].includes(task.state) && !task.message)
        .map((task) => `${host.name} shows ${task.name} as ${task.state} with no reason`);
    }),
};
