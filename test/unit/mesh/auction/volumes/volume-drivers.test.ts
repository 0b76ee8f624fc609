/**
 * Volumes with options may contain the same data under several names, so their tasks stay together (rule D7).
 */
import { expect, it } from 'vitest';
import { running } from '../../../../../sim/engine/engine.ts';
import { boot, cutPower } from '../../../../../sim/machine/host.ts';
import { command, deploy, type Mesh, runFor, serviceSpec } from '../../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

const using = (replicas: number, Options: Record<string, string>) =>
  serviceSpec('db', replicas, {
    TaskTemplate: {
      ContainerSpec: {
        Image: 'db:1',
        Mounts: [
          {
            ...{ Type: 'volume', Source: 'data', Target: '/data' },
            VolumeOptions: { Labels: { team: 'shop' }, DriverConfig: { Name: 'local', Options } },
          },
        ],
      },
    },
  });
const disk = { type: 'ext4', device: '/dev/sdb1' };
const server = { type: 'nfs', o: 'addr=10.0.0.9', device: ':/srv' };

const plans = (mesh: Mesh) =>
  mesh.hosts.flatMap(({ name, engine }) =>
    [...engine.containers.values()]
      .filter(({ seen }) => seen.state === 'running')
      .map(({ plan }) => ({ host: name, volumes: plan.volumes })),
  );

it('replicas share the volume of a disk, on its host, and wait for that host', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), using(3, disk));
  atRest(mesh, 10_000);
  const [first, ...others] = plans(mesh);
  expect(others).toHaveLength(2);
  for (const { host, volumes } of others) {
    expect(host).toBe(first?.host);
    const made = { driver: 'local', options: disk };
    expect(volumes).toEqual([
      { name: 'data', mayCreate: expect.any(Boolean), labels: { team: 'shop' }, made },
    ]);
  }
  const holder = mesh.hosts.find(({ name }) => name === first?.host)!;
  cutPower(holder);
  runFor(mesh, 60_000);
  expect(plans(mesh)).toEqual([]);
  boot(holder);
  atRest(mesh, 60_000);
  expect(running(holder.engine)).toHaveLength(3);
});

it('another host goes on with the data on a file server once the lost copy is forgotten', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), using(1, server));
  atRest(mesh, 10_000);
  const [lost] = plans(mesh);
  cutPower(mesh.hosts.find(({ name }) => name === lost?.host)!);
  runFor(mesh, 60_000);
  const other = mesh.hosts.find(({ name }) => name !== lost?.host)!;
  command(mesh, other, { command: 'forgetVolume', volume: 'data', host: lost!.host });
  runFor(mesh, 30_000);
  const [next] = plans(mesh);
  expect(next?.host).not.toBe(lost?.host);
  expect(next?.volumes).toMatchObject([{ name: 'data', mayCreate: true, made: { options: server } }]);
});

it('replicas share the volume if the driver is named without options', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), using(2, {}));
  atRest(mesh, 10_000);
  const names = plans(mesh).flatMap(({ volumes = [] }) => volumes.map(({ name }) => name));
  expect(names.sort()).toEqual(['data', 'data']);
});

it('a volume that is made of a folder begins on a host that has the folder', () => {
  const mesh = readyMesh(5);
  for (const { engine } of mesh.hosts.slice(0, 4)) engine.lacks.add('path:/srv/data');
  deploy(mesh, hostOf(mesh, 1), using(1, { type: 'none', o: 'bind', device: '/srv/data' }));
  atRest(mesh, 60_000);
  expect(plans(mesh).map(({ host }) => host)).toEqual(['h5']);
});
