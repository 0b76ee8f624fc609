/** No command deletes the volume that a service wrote last, until another version has worked (rule D20). */

import { expect, it } from 'vitest';
import { refuseUnsafeVolumeRemoval } from '../../agent/data/volumes/remove.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { Command } from '../../protocol/base/input.ts';
import { undeletableVolumes, volumeInfo } from '../../protocol/views/queries/volumes.ts';
import { type Mesh, stateOf } from '../../sim/mesh/mesh.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { deployFile } from '../unit/mesh/whole/stack.ts';
import { db, deploy, homeOf, image, mountedIn, PAUSES, said } from './switches.ts';

const STOP: Command = { command: 'stop', names: ['s_db'] };
const START: Command = { command: 'start', names: ['s_db'] };
const FORCE: Command = { command: 'update', service: 's_db', change: { force: true } };
const MEND: Command = { command: 'update', service: 's_db', change: { image: 'db:mended' } };
const scale = (replicas: number): Command => ({ command: 'scale', service: 's_db', replicas });

const GLOBAL = { Mode: { Global: {} } };
const NFS = { Name: 'local', Options: { type: 'nfs', o: 'addr=127.0.0.1', device: ':/old' } };

function onFileServer(spec: ServiceSpec): ServiceSpec {
  const [mount] = [spec.TaskTemplate.ContainerSpec.Mounts].flat();
  Object.assign(mount!, { VolumeOptions: { DriverConfig: NFS } });
  return spec;
}

function released(first: ServiceSpec, second: ServiceSpec, policy: object = PAUSES): Mesh {
  const mesh = releaseMesh(2, { image });
  deploy(mesh, [first]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  deploy(mesh, [{ ...second, ...policy }]);
  return mesh;
}

const oldVolume = (mesh: Mesh) => volumeInfo(stateOf(mesh.hosts[0]!), 'old');

function removeOld(mesh: Mesh): void {
  const volume = oldVolume(mesh);
  const asked = volume.copies.map(({ hostId }) => ({ host: hostId, answer: [{ name: 'old', bytes: 1 }] }));
  refuseUnsafeVolumeRemoval(stateOf(mesh.hosts[0]!), volume, volume.copies, asked);
}

it.each([
  ['one replica', db('good', 'old'), db('crashes', 'new')],
  ['a global service', db('good', 'old', GLOBAL), db('crashes', 'new', GLOBAL)],
  ['a volume with a driver', onFileServer(db('good', 'old')), db('missing', 'new')],
  ['a task that is not healthy', db('good', 'old'), db('sick', 'new')],
])('the old volume outlasts a failed switch and a stop, with %s', (_, first, second) => {
  const { ContainerSpec } = second.TaskTemplate;
  if (ContainerSpec.Image === 'db:sick') ContainerSpec['Healthcheck'] = { Test: ['CMD', 'true'] };
  const mesh = released(first, second);
  for (const step of [STOP, FORCE, MEND]) {
    said(mesh, step);
    // `volume prune` deletes the volumes without services.
    expect(oldVolume(mesh).services, JSON.stringify(step)).toEqual(['s_db']);
    expect(() => removeOld(mesh), JSON.stringify(step)).toThrow('s_db uses old');
    if (ContainerSpec.Image === 'db:sick') return;
  }
  said(mesh, START);
  said(mesh, STOP);
  expect(oldVolume(mesh)).toMatchObject({ services: [], usedBy: [] });
});

it.each(['crashes', 'missing'])(
  'a stop warns that Docker could prune the old volume of a switch that %s',
  (fault) => {
    const mesh = released(db('good', 'old'), db(fault, 'new'));
    expect(said(mesh, STOP)).toMatch(/could now delete [^:]*\bold\b/);
  },
);

it.each(['crashes', 'missing'])('scaling to 0 completes no switch that %s', (fault) => {
  const mesh = released(db('good', 'old'), db(fault, 'new'));
  said(mesh, scale(0));
  expect(oldVolume(mesh).services).toEqual(['s_db']);
  expect(() => removeOld(mesh)).toThrow('s_db uses old');
  said(mesh, scale(1));
  expect(mountedIn(mesh)).toEqual(['old']);
});

it.each(['crashes', 'missing'])('the old volume stays in use after the undo of a switch that %s', (fault) => {
  const mesh = released(db('good', 'old'), db(fault, 'new'), {});
  for (const step of [STOP, FORCE, MEND, START]) {
    said(mesh, step);
    expect(oldVolume(mesh).services, JSON.stringify(step)).toEqual(['s_db']);
    expect(() => removeOld(mesh), JSON.stringify(step)).toThrow('s_db uses old');
  }
  expect(mountedIn(mesh)).toEqual(['old']);
});

it('a switch without replicas frees the old volume once a task has worked', () => {
  const none = { Mode: { Replicated: { Replicas: 0 } } };
  const mesh = released(db('good', 'old'), db('good', 'old', none));
  expect(deployFile(mesh, [db('mended', 'new', none)], { confirm: 'all' })).toBe(true);
  expect(oldVolume(mesh).services).toEqual(['s_db']);
  said(mesh, scale(1));
  expect(mountedIn(mesh)).toEqual(['new']);
  said(mesh, STOP);
  expect(oldVolume(mesh).services).toEqual([]);
});

it('a removal after a failed switch knows that the old files are on a file server', () => {
  const mesh = released(onFileServer(db('good', 'old')), db('missing', 'new'));
  expect(undeletableVolumes(stateOf(mesh.hosts[0]!), ['old', 'new'])).toEqual(['old']);
});
