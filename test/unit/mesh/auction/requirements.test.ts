/**
 * Files, devices and other requirements: a task goes to a host that has what it needs, and `why` names what
 * the others lack.
 */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { HostRequirement } from '../../../../protocol/base/engine.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { command, deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const STICK: HostRequirement = 'path:/dev/ttyUSB0';
const reading = (mounts: object[] = [], replicas = 1): ServiceSpec =>
  serviceSpec('web', replicas, {
    TaskTemplate: {
      ContainerSpec: {
        Image: 'web:1',
        Mounts: [{ Type: 'bind', Source: '/dev/ttyUSB0', Target: '/dev/ttyUSB0' }, ...mounts],
      },
    },
  });

const holders = (mesh: Mesh): string[] =>
  mesh.hosts.filter(({ engine }) => running(engine).length > 0).map(({ name }) => name);
const lacksOf = (mesh: Mesh, host: number) =>
  stateOf(hostOf(mesh, 1)).table.hosts.get(hostOf(mesh, host).id)?.body.lacks;

it('a task runs where its device is, and the host records name what the others lack, for as long as a service needs it', () => {
  const mesh = readyMesh(4);
  for (const host of [1, 2, 4]) hostOf(mesh, host).engine.lacks.add(STICK);
  atRest(mesh, 2_000);
  expect(lacksOf(mesh, 1)).toBeUndefined();
  deploy(mesh, hostOf(mesh, 1), reading());
  atRest(mesh, 5_000);
  expect(holders(mesh)).toEqual(['h3']);
  expect([1, 2, 3, 4].map((host) => lacksOf(mesh, host))).toEqual([[STICK], [STICK], undefined, [STICK]]);
  const state = stateOf(hostOf(mesh, 2));
  const [why] = placementInfo(state, [...state.services.values()][0]!, null);
  expect(why?.refused).toContainEqual({ host: 'h2', filter: 'things', reason: 'has no /dev/ttyUSB0' });
  command(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['web'] });
  runFor(mesh, 15_000);
  expect(lacksOf(mesh, 1)).toBeUndefined();
});

it('a task waits for its device, and starts once somebody has plugged it in', () => {
  const mesh = readyMesh(2);
  for (const { engine } of mesh.hosts) engine.lacks.add(STICK);
  deploy(mesh, hostOf(mesh, 1), reading());
  runFor(mesh, 10_000);
  const state = stateOf(hostOf(mesh, 1));
  const [task] = serviceTasks(state, [...state.services.values()][0]!);
  expect(task).toMatchObject({ state: 'pending', message: 'no host has /dev/ttyUSB0' });
  hostOf(mesh, 2).engine.lacks.clear();
  runFor(mesh, 15_000);
  expect(holders(mesh)).toEqual(['h2']);
});

it('a waiting task names all the paths that it lacks, so that none comes to light later', () => {
  const mesh = readyMesh(2);
  for (const { engine } of mesh.hosts) engine.lacks.add(STICK).add('path:/srv/sounds');
  deploy(
    mesh,
    hostOf(mesh, 1),
    reading([{ Type: 'bind', Source: '/srv/sounds', Target: '/in', ReadOnly: true }]),
  );
  runFor(mesh, 10_000);
  const state = stateOf(hostOf(mesh, 1));
  const [task] = serviceTasks(state, [...state.services.values()][0]!);
  expect(task?.message).toBe('no host has /dev/ttyUSB0 or /srv/sounds');
});

it.each([
  [['/srv/sounds', '/srv/my art'], "mkdir -p /srv/sounds '/srv/my art'"],
  [['/srv/sounds', '/dev/snd'], null],
])('the fix for a task that lacks %j creates only plain folders', (paths, expected) => {
  const mesh = readyMesh(2);
  for (const { engine } of mesh.hosts) for (const path of paths) engine.lacks.add(`path:${path}`);
  const mounts = paths.map((Source) => ({ Type: 'bind', Source, Target: Source, ReadOnly: true }));
  deploy(mesh, hostOf(mesh, 1), reading(mounts));
  runFor(mesh, 70_000);
  const [problem] = listProblems(stateOf(hostOf(mesh, 1)));
  expect(problem?.fixes?.at(-1)?.command).toBe(expected);
});

it('the data of a task begins on a host that has what the task needs', () => {
  const data = { Type: 'volume', Source: 'data', Target: '/data' };
  for (const wanted of [1, 2, 3]) {
    const mesh = readyMesh(3);
    for (const host of [1, 2, 3]) if (host !== wanted) hostOf(mesh, host).engine.lacks.add(STICK);
    deploy(mesh, hostOf(mesh, 1), reading([data]));
    atRest(mesh, 10_000);
    expect(holders(mesh)).toEqual([`h${wanted}`]);
    expect(mesh.hosts.filter(({ engine }) => engine.volumes.has('data'))).toEqual([hostOf(mesh, wanted)]);
  }
});
