/** However the hosts split into unequal sides, no tick runs twice, and the larger side goes on (rule J12). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { deploy, heal, split } from '../../sim/mesh/mesh.ts';
import { jobSpec } from '../../sim/workload/schedule.ts';
import { hostOf } from '../unit/mesh/scenario.ts';
import { jobMesh, ticksOn, until } from '../unit/mesh/schedules.ts';
import { draw } from './projects.ts';

const splits = fc.record({
  sizes: fc.constantFrom<[number, number]>([3, 1], [4, 1], [5, 1], [5, 2]),
  first: fc.nat(4),
  /** The run of second 20 is over by then, and that of second 40 is still to come. */
  cutAtMs: fc.integer({ min: 24_000, max: 39_900 }),
  healAtMs: fc.integer({ min: 60_000, max: 130_000 }),
});

it.each(Array.from({ length: 8 }, (_, at) => at + 1))(
  'each tick runs at most once, with seed %i',
  async (seed) => {
    const { sizes, first, cutAtMs, healAtMs } = await draw(splits, seed);
    const [hosts, cut] = sizes;
    const mesh = jobMesh(hosts, { seed });
    deploy(mesh, hostOf(mesh, 1), jobSpec('*/20 * * * * *', 'job:1'));
    const smaller = mesh.hosts.filter((_, at) => (at + first) % hosts < cut);
    until(mesh, cutAtMs / 1_000);
    split(
      mesh,
      smaller,
      mesh.hosts.filter((host) => !smaller.includes(host)),
    );
    until(mesh, healAtMs / 1_000);
    heal(mesh);
    until(mesh, 190);
    const ticks = ticksOn(mesh.hosts);
    expect(ticks).toEqual([...new Set(ticks)]);
    expect(ticks).toEqual(expect.arrayContaining([20, 60, 80, 100, 120, 140, 160, 180]));
  },
);
