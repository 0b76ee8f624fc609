/** A restore puts no release that was failing in the place of one that works, unless told to (rule D36). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { DEPENDS_ON_LABEL } from '../../../protocol/base/formats/labels.ts';
import { setAsideVolumes } from '../../../protocol/model/volumes/aside.ts';
import { carryOut } from './ask.ts';
import { from, type Mesh, newMesh, service, successorOf } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';

fakeMachine();

const volume = 'crm_data';
const named = (name: string, release: string): ServiceSpec => service(`crm_${name}`, release, [volume]);
const folder = (mesh: Mesh): string => folderOf(mesh.homeOf(volume).docker, volume);

async function deploy(mesh: Mesh, services: ServiceSpec[]): Promise<void> {
  const [machine] = mesh.bed.machines.values();
  const body = { stack: 'crm', services, prune: true };
  await carryOut(mesh.bed, machine!, { route: 'POST /deploy', body });
  await play(mesh.bed, 15_000);
}

/** Backs up the last of these files after it has had some time to fail. */
async function backedUp(files: ServiceSpec[][], ms = 60_000, hosts = 2): Promise<Mesh> {
  const mesh = await newMesh(hosts);
  await mesh.order('POST /backups', { repository: from });
  for (const file of files) await deploy(mesh, file);
  await play(mesh.bed, ms);
  writeFiles(folder(mesh), { a: 'saved' });
  await mesh.backUp(MESH_BACKUP_NAME);
  return mesh;
}

const PAUSED: ServiceSpec = { ...named('web', 'bad'), UpdateConfig: { FailureAction: 'pause' } };
const FAILED_RENAME = [[named('app', 'v1')], [PAUSED]];
const REPAIRS = { app: named('app', 'v1'), web: named('web', 'v2'), third: named('third', 'v2') };
const CASES = Object.keys(REPAIRS).flatMap((name) => [
  [name as keyof typeof REPAIRS, 30_000] as const,
  [name as keyof typeof REPAIRS, 900_000] as const,
]);

it.each(CASES)('crm_%s works on after a backup from %i ms into a failed rename', async (name, ms) => {
  const mesh = await backedUp(FAILED_RENAME, ms);
  await deploy(mesh, [REPAIRS[name]]);
  const working = mesh.running();
  writeFiles(folder(mesh), { a: 'a mistake' });
  const refusal = await mesh.restore('crm', { overwrite: true }).catch(String);
  expect(mesh.running()).toEqual(working);
  expect(refusal).toMatch(
    /crm_web was failing.*`shoal volume restore crm_data --at .*`shoal stop stack:crm`/,
  );
  await mesh.backUp(MESH_BACKUP_NAME);
  const atMs = Date.parse(/--at (\S+) --overwrite/.exec(`${refusal}`)![1]!);
  await mesh.order('POST /volumes/:volume/restore', { overwrite: true, atMs }, { volume });
  expect([mesh.running(), readFiles(folder(mesh))]).toEqual([working, { a: 'saved' }]);
});

it('a backup from after the undo of a rename restores the old service, also in a new mesh', async () => {
  const mesh = await backedUp([[named('app', 'v1')], [named('web', 'bad')]], 120_000);
  const fresh = await successorOf(mesh);
  await deploy(mesh, [REPAIRS.web]);
  for (const one of [mesh, fresh]) {
    await one.restore('crm', { from, overwrite: true });
    expect([one.running(), readFiles(folder(one))]).toEqual([['crm_app v1'], { a: 'saved' }]);
  }
});

it('a stopped stack gets the failing release, and so does a new mesh', async () => {
  const mesh = await backedUp(FAILED_RENAME);
  const fresh = await successorOf(mesh);
  await deploy(mesh, [REPAIRS.app]);
  await mesh.order('POST /stop', { names: ['stack:crm'] });
  for (const one of [mesh, fresh]) {
    one.started.length = 0;
    await one.restore('crm', { from, overwrite: true });
    expect(one.started).toContain('crm_web bad');
  }
});

it('a service that fails in the same release as in the backup holds up no restore', async () => {
  const mesh = await backedUp([[named('app', 'v1'), service('crm_web', 'bad', [])]]);
  await deploy(mesh, [named('app', 'v2'), service('crm_web', 'bad', []), service('crm_new', 'v2', [])]);
  await mesh.restore('crm', { overwrite: true });
  expect(mesh.running()).toEqual(['crm_app v1']);
});

it('a failing service that was removed since holds up no restore', async () => {
  const mesh = await backedUp([[named('app', 'v1'), service('crm_web', 'bad', [])]]);
  const unrelated = service('crm_new', 'v2', []);
  unrelated.TaskTemplate.ContainerSpec.Image = 'other:1';
  await deploy(mesh, [named('app', 'v2'), unrelated]);
  await mesh.restore('crm', { overwrite: true });
  expect(mesh.running()).toEqual(['crm_app v1']);
});

it('the restore after the loss of a host brings no failed rename back', async () => {
  const mesh = await backedUp(FAILED_RENAME, 30_000);
  await mesh.order('POST /stacks/:stack/rollback', {}, { stack: 'crm' });
  expect(mesh.running()).toEqual(['crm_app v1']);
  pullPlug(mesh.bed, mesh.homeOf(volume));
  await play(mesh.bed, 60_000);
  mesh.started.length = 0;
  const restored = await mesh.restore('crm', { resume: true });
  expect(restored).toMatchObject({ services: [{ spec: { Name: 'crm_app' } }] });
  expect([mesh.started, readFiles(folder(mesh))]).toEqual([['crm_app v1'], { a: 'saved' }]);
});

it('a service that a rollback has left returns if it is removed by mistake', async () => {
  const mesh = await backedUp(FAILED_RENAME, 30_000);
  await mesh.order('POST /stacks/:stack/rollback', {}, { stack: 'crm' });
  await deploy(mesh, [named('app', 'v2'), service('crm_new', 'v2', [])]);
  await mesh.backUp(MESH_BACKUP_NAME);
  await mesh.order('POST /stacks/:stack/rollback', {}, { stack: 'crm' });
  await mesh.order('DELETE /services/:service', undefined, { service: 'crm_new' });
  await mesh.restore('crm', { resume: true });
  expect(mesh.running()).toEqual(['crm_app v1', 'crm_new v2']);
});

it('the data alone is not advised if the working service has another volume', async () => {
  const mesh = await backedUp(FAILED_RENAME);
  await mesh.order('DELETE /services/:service', undefined, { service: 'crm_web' });
  await deploy(mesh, [service('crm_web', 'v2', ['crm_other'])]);
  const refusal = await mesh.restore('crm', { overwrite: true }).catch(String);
  expect(refusal).toContain('would replace the current one');
  expect(refusal).not.toContain('volume restore');
});

it('a service whose host is down counts as working', async () => {
  const mesh = await backedUp(FAILED_RENAME);
  await deploy(mesh, [REPAIRS.app]);
  pullPlug(mesh.bed, mesh.homeOf(volume));
  await play(mesh.bed, 60_000);
  await expect(mesh.restore('crm', { overwrite: true })).rejects.toThrow('would replace crm_app');
});

it('the restore of a release that crashes can be undone at once', async () => {
  const mesh = await backedUp(FAILED_RENAME, 30_000, 1);
  await deploy(mesh, [REPAIRS.app]);
  writeFiles(folder(mesh), { a: 'newer' });
  await mesh.order('POST /stop', { names: ['stack:crm'] });
  const { notes } = await mesh.restore('crm', { overwrite: true });
  expect(notes).toContainEqual(expect.stringMatching(/^to undo .* with --prune$/));
  await play(mesh.bed, 120_000);
  const [machine] = mesh.bed.machines.values();
  const tries = mesh.started.length;
  await play(mesh.bed, 120_000, () => mesh.started.length > tries || null);
  await play(mesh.bed, 2_000);
  await carryOut(mesh.bed, machine!, { route: 'POST /stop', body: { names: ['stack:crm'] } });
  const [aside] = setAsideVolumes(mesh.state());
  await mesh.order('POST /volumes/:volume/revert', undefined, { volume: aside!.name });
  expect(readFiles(folder(mesh))).toEqual({ a: 'newer' });
});

it('a service that waits for a failed migration holds up no restore', async () => {
  const mesh = await backedUp(FAILED_RENAME);
  const migration = service('crm_migrate', 'bad', [], { RestartPolicy: { Condition: 'none' } });
  const waits = { [DEPENDS_ON_LABEL]: 'crm_migrate:service_completed_successfully' };
  await mesh.order('DELETE /services/:service', undefined, { service: 'crm_web' });
  await deploy(mesh, [migration, service('crm_app', 'v2', [volume], {}, waits)]);
  mesh.started.length = 0;
  await mesh.restore('crm', { overwrite: true });
  expect(mesh.started).toContain('crm_web bad');
});
