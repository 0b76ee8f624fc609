import { REMOVED_GROUP } from '../../protocol/rows/records/service.ts';
import { running } from '../engine/engine.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/** Once a removal was acknowledged, no host lists the service or runs a container of it. */
export const removedIsGone: Check = {
  name: 'removed services are gone',
  when: 'finally',
  source: 'rules P2, R3',
  look: (mesh) => {
    const removed = [...mesh.acknowledged.values()].filter(
      (row) => row.kind === 'service' && row.group === REMOVED_GROUP,
    );
    const ids = new Set(removed.map((row) => row.id));
    return alive(mesh).flatMap((host) => [
      ...[...stateOf(host).services.values()]
        .filter(({ id }) => ids.has(id))
        .map(({ name }) => `${host.name} lists ${name}, which was removed`),
      ...running(host.engine)
        .filter(({ claim }) => ids.has(claim.slice(0, claim.indexOf('.'))))
        .map(({ name }) => `${host.name} runs ${name} of a removed service`),
    ]);
  },
};
