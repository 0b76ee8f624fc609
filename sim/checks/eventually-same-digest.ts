import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

export const sameDigest: Check = {
  name: 'all hosts hold the same rows',
  when: 'eventually',
  source: 'rules P1, R6',
  look: (mesh) => {
    const digests = alive(mesh).map((host) => `${host.name} ${stateOf(host).table.digest.join()}`);
    const distinct = new Set(digests.map((text) => text.slice(text.indexOf(' '))));
    return distinct.size > 1 ? [digests.join('; ')] : [];
  },
};
