/** A restore names the data that it does not bring back (rules D20, D22). */
import { expect, it } from 'vitest';
import { planRestoreChanges } from '../../../agent/data/mesh-backup/difference.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { servicesForBackup, volumesForBackup } from '../../../protocol/views/queries/backup.ts';
import { commandOk, deploy, type Mesh, stateOf } from '../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../mesh/scenario.ts';

const db = (Source?: string): ServiceSpec => ({
  Name: 'db',
  TaskTemplate: {
    ContainerSpec: {
      Image: 'db:1',
      Mounts: [{ Type: 'volume', ...(Source && { Source }), Target: '/data' }],
    },
  },
});

function meshWith(spec: ServiceSpec): Mesh {
  const mesh = readyMesh(1);
  deploy(mesh, hostOf(mesh, 1), spec);
  atRest(mesh, 20_000);
  return mesh;
}

function backupOf(mesh: Mesh) {
  const state = stateOf(hostOf(mesh, 1));
  const about = { mesh: 'm', host: 'h1', at: '', shoal: '', hosts: [], rows: [], keys: null };
  return { ...about, services: servicesForBackup(state), volumes: volumesForBackup(state) };
}

const changesOf = (saved: Mesh, now: Mesh, isSameMesh = false): string[] =>
  planRestoreChanges(backupOf(saved), backupOf(now), [], { isSameMesh, overwrite: true }).map(
    ({ name, action, detail }) => `${name} ${action}: ${detail}`,
  );

it('a volume that a deploy has created in the new mesh is left out until an operator decides', () => {
  const [lost, fresh] = [meshWith(db('data')), meshWith(db('data'))];
  expect(changesOf(lost, fresh)[0]).toMatch(/^data impossible: a deploy has created it empty on h1/);
  expect(changesOf(lost, lost, true)[0]).toMatch(/^data same/);
  commandOk(fresh, hostOf(fresh, 1), { command: 'useVolume', volume: 'data', host: 'h1', isThere: true });
  expect(changesOf(lost, fresh)[0]).toMatch(/^data same/);
});

it('a volume that an operator has let start empty is not left out', () => {
  const fresh = readyMesh(1);
  commandOk(fresh, hostOf(fresh, 1), { command: 'loseVolume', volume: 'data', hostName: 'h1' });
  deploy(fresh, hostOf(fresh, 1), db('data'));
  commandOk(fresh, hostOf(fresh, 1), { command: 'forgetVolume', volume: 'data' });
  atRest(fresh, 30_000);
  expect(changesOf(meshWith(db('data')), fresh)[0]).toMatch(/^data same/);
});

it('a restored service names its anonymous volumes', () => {
  expect(changesOf(meshWith(db()), readyMesh(1))).toEqual([
    'db create: it starts with an empty /data, because that was an anonymous volume',
  ]);
});

it('a service that returns to a former volume names the one that it leaves', () => {
  expect(changesOf(meshWith(db('old')), meshWith(db('new')))).toContain(
    'db update: the restored service no longer mounts new, where its latest data remains',
  );
});
