import { hostState, knownHosts } from '../../protocol/membership/verdict/view.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';
import { isHalfBroken, isNear } from './truth.ts';

/** Every live host judges all other live hosts alive, and no dead host. */
export const sameView: Check = {
  name: 'all hosts know which hosts are alive',
  when: 'eventually',
  source: 'rule P9',
  look: (mesh) =>
    alive(mesh).flatMap((host) => {
      const state = stateOf(host);
      const known = knownHosts(state);
      return mesh.hosts.flatMap((other) => {
        const seen = known.includes(other.id) ? hostState(state, other.id) : 'not known';
        if (isHalfBroken(mesh, other)) return [];
        const isRight =
          other.agent && isNear(mesh, other) ? seen === 'alive' : seen !== 'alive' && seen !== 'suspect';
        return isRight ? [] : [`${host.name} sees ${other.name} as ${seen}`];
      });
    }),
};
