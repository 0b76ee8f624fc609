import type { Host } from '../machine/host.ts';
import { type Check, remembering } from './check.ts';

interface Left {
  /** number of agent starts: an agent may have started and ended between two looks */
  starts: number;
  names: string[];
}

const recall = remembering(() => new WeakMap<Host, Left>());

/**
 * No container is removed while no agent runs on its host. Containers that were being stopped when the agent
 * died may go.
 */
export const agentDeathSparesContainers: Check = {
  name: 'no container is removed while its agent is down',
  when: 'anytime',
  source: 'rule P3',
  look: (mesh, memory) =>
    mesh.hosts.flatMap((host) => {
      const before = recall(memory).get(host);
      if (host.agent !== null) {
        recall(memory).delete(host);
        return [];
      }
      const staying = [...host.engine.containers.keys()].filter(
        (name) => host.engine.busy.get(name) !== 'stopping',
      );
      recall(memory).set(host, { starts: host.starts, names: staying });
      if (before?.starts !== host.starts) return [];
      return before.names
        .filter((name) => host.engine.stopped.has(name) && !host.engine.containers.has(name))
        .map((name) => `${host.name}: ${name} was removed while no agent ran`);
    }),
};
