/**
 * The main loop of an agent stalls again and again, as on a machine that swaps. The stalls are long enough to
 * delay timers.
 */
import { randomBelow } from '../../protocol/base/random.ts';
import { type Action, pick } from '../run/event.ts';
import { wait } from './draws.ts';

const MAX_STALLS = 12;

export const stutter: Action = {
  draw: (mesh, random) => {
    const host = pick(random, mesh.hosts).name;
    let afterMs = 0;
    return Array.from({ length: 2 + randomBelow(random, MAX_STALLS) }, () => {
      const ms = wait(random, 300, 3_000);
      const step = { afterMs, what: 'stall', args: { host, ms } };
      afterMs += ms + wait(random, 50, 1_000);
      return step;
    });
  },
  act: () => 'is done by stalls',
};
