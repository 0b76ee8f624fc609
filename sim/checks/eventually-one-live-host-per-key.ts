import { containersOf } from '../mesh/twins.ts';
import type { Check } from './check.ts';

/** If two live hosts share a key, one of them has left the mesh, and its containers run on as they did. */
export const oneLiveHostPerKey: Check = {
  name: 'one live host per key',
  when: 'eventually',
  source: 'rule V6',
  look: (mesh) => [
    ...[...mesh.twins].map(([host, twin]) => `${host.name} runs at ${host.address} and at ${twin.address}`),
    ...[...mesh.retired]
      .filter(([host, had]) => had && containersOf(host).join() !== had.join())
      .map(([host]) => `containers of ${host.name} at ${host.address} changed after its agent had left`),
  ],
};
