/**
 * Data moves only to a host that may run its task, and a stop for a copy is no end of the task (rule D21).
 */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { bestMoveTarget, checkVolumeMove } from '../../../../../protocol/control/commands/volumes/move.ts';
import { volumeHome } from '../../../../../protocol/model/volumes/home.ts';
import { listVolumes } from '../../../../../protocol/views/queries/volumes.ts';
import type { Host } from '../../../../../sim/machine/host.ts';
import { command, deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../../../sim/mesh/mesh.ts';
import { atRest, readyMesh } from '../../scenario.ts';

const withVolume = (
  name: string,
  replicas: number,
  more: Partial<ServiceSpec['TaskTemplate']>,
): ServiceSpec =>
  serviceSpec(name.split('.')[0]!, replicas, {
    TaskTemplate: {
      ContainerSpec: { Image: 'db:1', Mounts: [{ Type: 'volume', Source: name, Target: '/data' }] },
      ...more,
    },
  });

function meshWith(...specs: ServiceSpec[]): Mesh {
  const mesh = readyMesh(3);
  for (const spec of specs) deploy(mesh, mesh.hosts[0]!, spec);
  atRest(mesh, 20_000);
  return mesh;
}

const primaryOf = ({ hosts }: Mesh, volume: string): Host =>
  hosts.find(({ id }) => id === volumeHome(stateOf(hosts[0]!), volume))!;

it('data stays if max_replicas_per_node keeps its task from every other host', () => {
  const mesh = meshWith(withVolume('ring', 3, { Placement: { MaxReplicas: 1 } }));
  const state = stateOf(primaryOf(mesh, 'ring'));
  const why =
    "ring cannot run on \\w+: already runs 1 of this service's tasks, and max_replicas_per_node is 1";
  expect(checkVolumeMove(state, 'ring', primaryOf(mesh, 'ring.2').id)).toMatchObject({
    message: expect.stringMatching(why),
  });
  expect(bestMoveTarget(state, 'ring')).toMatchObject({
    message: expect.stringMatching(`^no other host can take ring, so it stays: ${why}; ${why}$`),
  });
});

it('data goes to the one host that has room for the reservations of its task', () => {
  const probe = readyMesh(1);
  const { memoryBytes } = stateOf(probe.hosts[0]!).local.engine!;
  const mesh = meshWith(
    withVolume('db.{{.Task.Slot}}', 2, {
      Resources: { Reservations: { MemoryBytes: Math.ceil(memoryBytes * 0.6) } },
    }),
  );
  const [primary, full] = [primaryOf(mesh, 'db.1'), primaryOf(mesh, 'db.2')];
  expect(checkVolumeMove(stateOf(primary), 'db.1', full.id)).toMatchObject({
    message: expect.stringContaining('of memory are free'),
  });
  const free = mesh.hosts.find((host) => host !== primary && host !== full)!;
  expect(bestMoveTarget(stateOf(primary), 'db.1')).toBe(free.id);
});

it('a task whose data has just moved takes its place before it has started there', () => {
  const mesh = meshWith(withVolume('ring', 2, { Placement: { MaxReplicas: 1 } }));
  const [first, second] = [primaryOf(mesh, 'ring'), primaryOf(mesh, 'ring.2')];
  const free = mesh.hosts.find((host) => host !== first && host !== second)!;
  expect(checkVolumeMove(stateOf(first), 'ring', free.id)).toEqual({ volumes: ['ring'], filled: ['ring'] });
  // The target lacks the files, so the second task gets no further than its first try there.
  command(mesh, second, { command: 'moveVolumes', moved: ['ring.2'], host: free.id });
  runFor(mesh, 5_000);
  const state = stateOf(first);
  expect(checkVolumeMove(state, 'ring', free.id)).toMatchObject({
    message: expect.stringContaining('max_replicas_per_node'),
  });
});

it('a copy that has arrived is listed, and is not taken for the data', () => {
  const mesh = meshWith(withVolume('db', 1, {}));
  const primary = primaryOf(mesh, 'db');
  const target = mesh.hosts.find((host) => host !== primary)!;
  target.engine.volumes.set('db', 0);
  command(mesh, target, { command: 'volumeArrived', volume: 'db' });
  runFor(mesh, 5_000);
  expect(listVolumes(stateOf(primary))).toMatchObject([
    { host: primary.name, copies: [{ isUsed: true }, { host: target.name, isUsed: false }] },
  ]);
});
