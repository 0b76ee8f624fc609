/** Slow hosts cause few extra bids, since each bid would slow all hosts further (rule C14). */
import { expect, it } from 'vitest';
import { running } from '../../../../sim/engine/engine.ts';
import { stallMain } from '../../../../sim/machine/host.ts';
import {
  command,
  createMesh,
  type Mesh,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf } from '../scenario.ts';

function deployTasks(mesh: Mesh, tasks: number, count: number): void {
  const services = Array.from({ length: count }, (_, at) => serviceSpec(`web${at}`, tasks / count));
  command(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services });
}

const runningSlots = (mesh: Mesh): number =>
  new Set(mesh.hosts.flatMap(({ engine }) => running(engine)).map(({ claim }) => claim)).size;

it.each([
  { seed: 1, hosts: 12, tasks: 240, services: 1 },
  { seed: 2, hosts: 12, tasks: 240, services: 10 },
])('$hosts slow hosts bid little for $tasks tasks of $services services', (shape) => {
  const mesh = createMesh({ hosts: shape.hosts, seed: shape.seed });
  atRest(mesh, 60_000);
  const bids = new Set<string>();
  mesh.net.paths.backlogMs = 5_000;
  deployTasks(mesh, shape.tasks, shape.services);
  runUntilTrue(mesh, 180_000, () => {
    for (const host of mesh.hosts) {
      for (const claim of stateOf(host).local.work.keys()) bids.add(`${host.name} ${claim}`);
    }
    return runningSlots(mesh) === shape.tasks;
  });
  expect(bids.size).toBeLessThan(3 * shape.tasks);
  const mostTasks = Math.max(...mesh.hosts.map(({ engine }) => running(engine).length));
  expect(mostTasks).toBeLessThan((2 * shape.tasks) / shape.hosts);
});

it.each([2, 3, 10])('of %i hosts, the others take all tasks of one that hangs in one round', (hosts) => {
  const mesh = createMesh({ hosts });
  atRest(mesh, 60_000);
  stallMain(hostOf(mesh, hosts), 60_000);
  deployTasks(mesh, 100, 1);
  const tookMs = runUntilTrue(mesh, 60_000, () => runningSlots(mesh) === 100);
  expect(tookMs).toBeLessThan(stateOf(hostOf(mesh, 1)).config.tunables.slowHostMs + 1_500);
});
