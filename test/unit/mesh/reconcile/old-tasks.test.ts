/** Old tasks are listed while they stop, and a kill is noted. */
import { expect, it } from 'vitest';
import { listTasks } from '../../../../agent/serve/api/endpoints/tasks.ts';
import { notesOnOld } from '../../../../cli/actions/deploy/follow.ts';
import { pairSpecsWithResults } from '../../../../protocol/base/wait/standing.ts';
import { ownStoppingContainers, stoppingTask } from '../../../../protocol/views/queries/old-tasks.ts';
import { commandOk, type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../releases.ts';
import { hostOf } from '../scenario.ts';

function tasksIn(mesh: Mesh, all: boolean) {
  const state = stateOf(hostOf(mesh, 2));
  const old = mesh.hosts.flatMap((host) =>
    ownStoppingContainers(stateOf(host)).flatMap((one) => stoppingTask(state, host.id, one) ?? []),
  );
  return listTasks(state, null, null, all, old);
}

const rows = (mesh: Mesh, all = false): string[] =>
  tasksIn(mesh, all).map(({ image, state }) => `${image} ${state}`);

/** Returns the notes at the time when a deploy of one replica ends. */
function deploy(mesh: Mesh, version: number, graceSeconds?: number): string[] {
  runFor(mesh, 60_000);
  const spec = service(`worker:${version}`);
  if (graceSeconds !== undefined) spec.TaskTemplate.ContainerSpec.StopGracePeriod = graceSeconds * 1e9;
  const wanted = pairSpecsWithResults([spec], release(mesh, hostOf(mesh, 1), [spec]));
  runFor(mesh, 12_000);
  return notesOnOld(wanted, tasksIn(mesh, true));
}

const slowMesh = (): Mesh => releaseMesh(2, { image: () => ({ stopMs: 25_000 }) });

it('an old task is listed until it has exited, although its update is complete', () => {
  const mesh = slowMesh();
  for (const version of [1, 2]) deploy(mesh, version, 300);
  runFor(mesh, 10_000);
  expect(rows(mesh)).toEqual(['worker:2 running', 'worker:1 stopping']);
  runFor(mesh, 60_000);
  expect(rows(mesh, true)).toEqual(['worker:2 running']);
});

it('a task that is scaled away has one row', () => {
  const mesh = slowMesh();
  deploy(mesh, 1);
  commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'worker', replicas: 0 });
  runFor(mesh, 5_000);
  expect(rows(mesh, true)).toEqual(['worker:1 stopping']);
  runFor(mesh, 20_000);
  expect(rows(mesh)).toEqual([]);
  expect(tasksIn(mesh, true)).toMatchObject([{ state: 'stopped', stop: { isKilled: true } }]);
});

it('deploys name the grace period until it is raised', () => {
  const mesh = slowMesh();
  expect(deploy(mesh, 1)).toEqual([]);
  expect(deploy(mesh, 2).join()).toMatch(/^worker: .*still stopping.*`stop_grace_period` of 10 s/);
  expect(deploy(mesh, 3).join()).toMatch(/^worker: .*was killed.*`stop_grace_period` of 10 s/);
  expect(deploy(mesh, 4, 60)).toEqual([]);
});

it.each([
  ['exits in time', { stopMs: 500 }, undefined],
  ['has SIGKILL as its stop signal', { stopMs: 10, stopCode: 137 }, undefined],
  ['has no grace period', { stopMs: 25_000 }, 0],
])('a task that %s does not count as killed', (_, image, grace) => {
  const mesh = releaseMesh(2, { image: () => image });
  for (const version of [1, 2]) deploy(mesh, version, grace);
  expect(deploy(mesh, 3, grace)).toEqual([]);
});
