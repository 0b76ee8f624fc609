/**
 * A drain warns exactly if it leaves a cluster without its majority (rule C46). The oracle counts containers
 * after the drain.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { drainWarnings } from '../../protocol/base/words/moves.ts';
import { commandOk, runFor } from '../../sim/mesh/mesh.ts';
import { hostOf, idsOf, readyMesh } from '../unit/mesh/scenario.ts';
import { ask, mounting, service } from '../unit/whatif/compare.ts';
import { draw, SEEDS } from './projects.ts';

const HOSTS = ['h1', 'h2', 'h3'];
const story = fc.record({
  places: fc.constantFrom(HOSTS, ['h1', 'h1', 'h2'], [...HOSTS, 'h1', 'h2']),
  order: fc.shuffledSubarray(HOSTS, { minLength: 3 }),
});

it.each(SEEDS)('drains warn of a lost majority, with seed %i', async (seed) => {
  const { places, order } = await draw(story, seed);
  const mesh = readyMesh(3, { seed });
  const operator = hostOf(mesh, 1);
  const services = places.map((host, at) =>
    service(`member${at}`, 1, {
      ...mounting(`data${at}`),
      Placement: { Constraints: [`node.hostname==${host}`] },
    }),
  );
  commandOk(mesh, operator, { command: 'deploy', stack: 'cluster', services });
  runFor(mesh, 10_000);
  expect(idsOf(mesh)).toHaveLength(places.length);
  for (const host of order) {
    const warnings = ask(operator, { drain: [host] }).cases.flatMap(drainWarnings);
    commandOk(mesh, operator, { command: 'setAvailability', host, availability: 'drain' });
    runFor(mesh, 10_000);
    const isHarmful = places.includes(host) && 2 * idsOf(mesh).length < places.length;
    expect(warnings.join().includes('majority'), host).toBe(isHarmful);
  }
});
