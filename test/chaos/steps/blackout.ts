// All hosts lose power, and return in any order.
import { setTimeout as pause } from 'node:timers/promises';
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'mesh',
  takes: ['hosts', 'network'],
  play: ({ bed }) => Promise.all(bed.hosts().map(({ index }) => bed.kill(index))),
  async end({ bed, pick }) {
    for (let off = bed.hosts(); off.length > 0; await pause(pick([0, 3_000, 15_000]))) {
      const next = pick(off);
      await bed.raise(next.index);
      off = off.filter((host) => host !== next);
    }
  },
} satisfies Step;
