/** Deploys, scales and rolls back a service whose replicas follow its visitors. */

import { autoscaleLabel } from '../../protocol/base/formats/autoscale.ts';
import { AUTOSCALE_LABEL } from '../../protocol/base/formats/labels.ts';
import type { Command } from '../../protocol/base/input.ts';
import { randomBelow } from '../../protocol/base/random.ts';
import { alive, type Mesh, runFor, serviceSpec, stateOf } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';
import { IMAGES } from './images.ts';

export const VISITED = 'visited';
/** The faults of a run end within five minutes, so the usual waits would never be over. */
export const SHORT_WAITS = { autoscaleWarmUpMs: 10_000, autoscaleCalmMs: 30_000 };
/** Longer than any wait before the next change of the count. */
const STEADY_MS = 120_000;
const MAX_ROUNDS = 30;

function deployOf(replicas: number, max: number, Image: string): Command {
  const Labels = { [AUTOSCALE_LABEL]: autoscaleLabel({ max }) };
  const spec = serviceSpec(VISITED, replicas, { Labels, TaskTemplate: { ContainerSpec: { Image } } });
  return { command: 'deploy', stack: null, services: [spec] };
}

export const FIRST_DEPLOY = { what: 'autoscale', args: { host: 'h1', command: deployOf(2, 6, 'web:1') } };

export const autoscale = commanding('autoscale', (mesh, random) => {
  const choice = countsIn(mesh) === '' ? 'deploy' : pick(random, ['deploy', 'deploy', 'scale', 'rollback']);
  if (choice === 'rollback') return { command: 'rollback', service: VISITED };
  if (choice === 'scale') return { command: 'scale', service: VISITED, replicas: randomBelow(random, 7) };
  return deployOf(1 + randomBelow(random, 2), 4 + randomBelow(random, 4), pick(random, IMAGES));
});

const countsIn = (mesh: Mesh): string =>
  alive(mesh)
    .flatMap((host) => [...stateOf(host).services.values()].flatMap((one) => one.autoscale?.count ?? []))
    .join();

/** Runs the mesh until no count changes any more. Returns a fault if one still does under constant demand. */
export function awaitSteadyCounts(mesh: Mesh): string[] {
  let before = '';
  for (let round = 0; countsIn(mesh) !== before; round++) {
    if (round === MAX_ROUNDS)
      return [`the counts of ${VISITED} keep changing: ${before}, then ${countsIn(mesh)}`];
    before = countsIn(mesh);
    for (let ms = 0; ms < STEADY_MS && countsIn(mesh) === before; ms += 5_000) runFor(mesh, 5_000);
  }
  return [];
}
