/**
 * Follows the advice of tasks whose volume is missing (rule D2). Of two machines with one key, the one that
 * has left may have created it (rule V6). After the faults, an operator copies it to the one that stays.
 */
import { hasOwnCopy } from '../../protocol/model/volumes/home.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';

export function fetchStrandedVolumes(mesh: Mesh): void {
  for (const host of alive(mesh).filter(({ id }) => mesh.doubled.has(id))) {
    const ended = [...mesh.net.hosts.values()].filter(({ id, agent }) => id === host.id && !agent);
    for (const { engine } of ended)
      for (const [name, createdAt] of engine.volumes) {
        if (host.engine.volumes.has(name) || !hasOwnCopy(stateOf(host), name)) continue;
        host.engine.volumes.set(name, createdAt);
        const writes = engine.writes.get(name);
        if (writes) host.engine.writes.set(name, writes);
      }
  }
}
