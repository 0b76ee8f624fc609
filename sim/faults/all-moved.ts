/**
 * All machines are switched off and come back at new addresses, as after a move. No host knows where another
 * one is (rule V8).
 */
import { randomBelow } from '../../protocol/base/random.ts';
import { cutPower } from '../machine/host.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { countRare } from '../run/counters.ts';
import type { Action } from '../run/event.ts';
import { wait } from './draws.ts';

export const allMoved: Action = {
  draw: (mesh, random) => [
    { afterMs: 0, what: 'all-moved', args: { number: randomBelow(random, 50_000) } },
    ...mesh.hosts.map(({ name: host }) => ({
      afterMs: wait(random, 1, 20_000),
      what: 'boot',
      args: { host },
    })),
  ],
  act: (mesh, { number = 0 }) => {
    countRare(mesh.world, 'all moved at once');
    for (const [i, { name }] of mesh.hosts.entries()) {
      const host = hostNamed(mesh, name);
      if (!host) continue;
      cutPower(host);
      host.address = `11.${number >> 8}.${number & 255}.${i + 1}`;
    }
    return 'all hosts';
  },
};
