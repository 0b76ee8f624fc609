/**
 * Volumes on file servers: one host at a time writes them, unless the service says that several may
 * (rule D7).
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { serviceTasks } from '../../../../../protocol/views/queries/tasks.ts';
import { listVolumes } from '../../../../../protocol/views/queries/volumes.ts';
import { running } from '../../../../../sim/engine/engine.ts';
import { cutPower, type Host } from '../../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../../sim/mesh/mesh.ts';
import { finding } from '../../findings.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

const using = (replicas: number, Labels: Record<string, string> = {}): ServiceSpec =>
  serviceSpec('db', replicas, {
    TaskTemplate: {
      ContainerSpec: {
        Image: 'db:1',
        Mounts: [
          {
            ...{ Type: 'volume', Source: 'data', Target: '/data' },
            VolumeOptions: {
              ...(Object.keys(Labels).length > 0 && { Labels }),
              DriverConfig: { Name: 'local', Options: { type: 'nfs', o: 'addr=10.0.0.9', device: ':/srv' } },
            },
          },
        ],
      },
    },
  });

const holders = (mesh: Mesh): Host[] => mesh.hosts.filter(({ engine }) => running(engine).length > 0);

/** Runs for so long, and returns the most containers that ran at once. */
function mostWriters(mesh: Mesh, ms: number): number {
  let most = 0;
  for (let passed = 0; passed < ms; passed += 50) {
    runFor(mesh, 50);
    most = Math.max(most, mesh.hosts.flatMap(({ engine }) => running(engine)).length);
  }
  return most;
}

it('one replica waits for its lost host until an operator says that this host is off', () => {
  const mesh = readyMesh(3);
  const { result } = deploy(mesh, hostOf(mesh, 1), using(1));
  expect(result).toMatchObject({
    data: [{ findings: [finding('volume-driver', /one host.* data/)] }],
  });
  atRest(mesh, 10_000);
  const [lost] = holders(mesh);
  cutPower(lost!);
  runFor(mesh, 60_000);
  expect(holders(mesh)).toEqual([]);
  const other = mesh.hosts.find((host) => host !== lost)!;
  const [service] = stateOf(other).services.values();
  expect(serviceTasks(stateOf(other), service!)[0]?.message).toContain(
    `waiting for ${lost!.name}, which has its data`,
  );
  commandOk(mesh, other, { command: 'removeHost', host: lost!.name });
  runFor(mesh, 10_000);
  expect(holders(mesh)).toHaveLength(1);
});

it('the removal of a stalled host does not free the volume that it still writes', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), using(1));
  atRest(mesh, 10_000);
  const stalled = holders(mesh)[0]!;
  stalled.disk.isFull = true;
  runFor(mesh, 50_000);
  const other = mesh.hosts.find((host) => host !== stalled)!;
  commandOk(mesh, other, { command: 'removeHost', host: stalled.name });
  runFor(mesh, 10_000);
  expect(holders(mesh).filter((host) => host !== stalled)).toHaveLength(0);
});

it('`volume use` also says that the lost host is off, and names the next one', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), using(1));
  atRest(mesh, 10_000);
  const [lost] = holders(mesh);
  cutPower(lost!);
  runFor(mesh, 30_000);
  expect(holders(mesh)).toEqual([]);
  const [asked, next] = mesh.hosts.filter((host) => host !== lost);
  commandOk(mesh, asked!, { command: 'useVolume', volume: 'data', host: next!.name, isThere: true });
  runFor(mesh, 10_000);
  expect(holders(mesh)).toEqual([next]);
});

it('a drained host ends its container before another host begins, and chooses that host itself', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), using(1));
  atRest(mesh, 10_000);
  const [first] = holders(mesh);
  commandOk(mesh, hostOf(mesh, 2), { command: 'setAvailability', host: first!.name, availability: 'drain' });
  expect(mostWriters(mesh, 20_000)).toBe(1);
  expect(holders(mesh)).toHaveLength(1);
  expect(holders(mesh)).not.toContain(first);
});

it('a host without a device that the task needs as well passes the volume on', () => {
  const mesh = readyMesh(4);
  const spec = using(1);
  const device = { Type: 'bind', Source: '/dev/ttyUSB0', Target: '/dev/ttyUSB0' };
  (spec.TaskTemplate.ContainerSpec['Mounts'] as object[]).push(device);
  for (const { engine } of mesh.hosts.slice(0, 3)) engine.lacks.add('path:/dev/ttyUSB0');
  deploy(mesh, hostOf(mesh, 1), spec);
  atRest(mesh, 10_000);
  expect(holders(mesh)).toEqual([hostOf(mesh, 4)]);
});

it('a cut right after the deploy starts no second writer', () => {
  const mesh = readyMesh(4);
  const [a, b, c, d] = mesh.hosts as [Host, Host, Host, Host];
  deploy(mesh, a, using(1));
  split(mesh, [a, b], [c, d]);
  expect(mostWriters(mesh, 60_000)).toBe(1);
  heal(mesh);
  atRest(mesh, 60_000);
  expect(holders(mesh)).toHaveLength(1);
});

it.each([
  ['several replicas', using(3)],
  ['a label of the volume', using(1, { 'shoal.shared': 'true' })],
])('with %s the tasks run anywhere, and are replaced like any others', (_why, spec) => {
  const mesh = readyMesh(4);
  const { result } = deploy(mesh, hostOf(mesh, 1), spec);
  expect(result).toMatchObject({
    data: [{ findings: [finding('volume-driver', /several hosts.* data/)] }],
  });
  atRest(mesh, 10_000);
  const before = holders(mesh);
  cutPower(before[0]!);
  runFor(mesh, 30_000);
  expect(holders(mesh)).toHaveLength(before.length);
});

it('a service that is scaled to several replicas still uses its volume, and keeps the first task when it is scaled down', () => {
  const mesh = readyMesh(4);
  deploy(mesh, hostOf(mesh, 1), using(1));
  atRest(mesh, 10_000);
  commandOk(mesh, hostOf(mesh, 4), { command: 'scale', service: 'db', replicas: 3 });
  atRest(mesh, 10_000);
  const volumes = listVolumes(stateOf(hostOf(mesh, 1)));
  expect(volumes).toMatchObject([{ name: 'data', host: null, usedBy: ['db'] }]);
  const first = mesh.hosts.find(({ engine }) => running(engine).some(({ claim }) => /\.1\|/.test(claim)));
  commandOk(mesh, hostOf(mesh, 4), { command: 'scale', service: 'db', replicas: 1 });
  atRest(mesh, 20_000);
  expect(holders(mesh)).toEqual([first]);
});

it('a deploy says that changed options of an existing volume have no effect', () => {
  const mesh = readyMesh(1);
  deploy(mesh, hostOf(mesh, 1), using(1));
  atRest(mesh, 10_000);
  const [mount] = using(1).TaskTemplate.ContainerSpec['Mounts'] as { Source: string }[];
  const other = { ...mount, VolumeOptions: { DriverConfig: { Name: 'local', Options: { type: 'cifs' } } } };
  const ContainerSpec = { Image: 'db:1', Mounts: [other] };
  const { result } = deploy(mesh, hostOf(mesh, 1), serviceSpec('db', 1, { TaskTemplate: { ContainerSpec } }));
  const note = expect.stringContaining('volume data exists, so its new driver options have no effect');
  expect(result).toMatchObject({ data: [{ notes: [expect.any(String), note] }] });
});

it('a service that is deployed after the removal of its last host runs on another one', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), using(1));
  atRest(mesh, 10_000);
  const [lost] = holders(mesh);
  const other = mesh.hosts.find((host) => host !== lost)!;
  commandOk(mesh, other, { command: 'removeServices', services: ['db'] });
  runFor(mesh, 5_000);
  cutPower(lost!);
  runFor(mesh, 15_000);
  commandOk(mesh, other, { command: 'removeHost', host: lost!.name });
  deploy(mesh, other, using(1));
  runUntilTrue(mesh, 10_000, () => holders(mesh).length === 1);
});

it('a deploy says that all hosts write the volume of a global service', () => {
  const mesh = readyMesh(1);
  const { result } = deploy(mesh, hostOf(mesh, 1), { ...using(1), Mode: { Global: {} } });
  expect(result).toMatchObject({
    data: [{ findings: [finding('volume-driver', /several hosts.* data/)] }],
  });
});

it('data that was written before the service named a file server stays on its host', () => {
  const mesh = readyMesh(2);
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  const before = serviceSpec('db', 1, { TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts } } });
  deploy(mesh, hostOf(mesh, 1), before);
  atRest(mesh, 10_000);
  const [first] = holders(mesh);
  deploy(mesh, hostOf(mesh, 1), using(1));
  atRest(mesh, 20_000);
  for (const availability of ['drain', 'active'] as const) {
    commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host: first!.name, availability });
    runFor(mesh, 20_000);
    expect(holders(mesh)).toEqual(availability === 'drain' ? [] : [first]);
  }
});
