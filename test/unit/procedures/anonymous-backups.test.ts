/** A backup has the written anonymous volumes, and fails if it must leave data out (rules D19, G2). */
import { expect, it } from 'vitest';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { backupContents } from '../../../protocol/views/backups/contents.ts';
import { backupPlans } from '../../../protocol/views/backups/plans.ts';
import { repositoryTestHosts } from '../../../protocol/views/backups/repository-test.ts';
import { overallStatus } from '../../../protocol/views/overview/status.ts';
import { crm, from, type Mesh, newMesh, service, successorOf } from './crm.ts';
import { folderOf, runningOn } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';

fakeMachine();

const on = (host?: string) => (host ? { Placement: { Constraints: [`node.hostname==${host}`] } } : {});

function store(host?: string): ServiceSpec {
  const spec = service('s_store', 'v1', [], on(host));
  spec.TaskTemplate.ContainerSpec['Mounts'] = [{ Type: 'volume', Target: '/store' }];
  return spec;
}

/** The folders that the running tasks have at `/store`. */
const folders = ({ bed }: Mesh): string[] =>
  [...bed.machines.values()].flatMap(({ docker }) =>
    runningOn(docker).flatMap(
      ({ seen }) => seen.unnamed?.map(({ volume }) => folderOf(docker, volume)) ?? [],
    ),
  );
const rows = (mesh: Mesh) => folders(mesh).map((folder) => readFiles(folder)['rows']);

async function write(mesh: Mesh, text: string): Promise<void> {
  writeFiles(folders(mesh)[0]!, { rows: text });
  await play(mesh.bed, 5_000);
}

async function backedUp(hosts: number, ...services: ServiceSpec[]): Promise<Mesh> {
  const mesh = await newMesh(hosts);
  await mesh.order('POST /backups', { repository: from, beforeRelease: true });
  await mesh.deploy('s', services);
  await write(mesh, 'saved');
  await mesh.backUp(MESH_BACKUP_NAME);
  return mesh;
}

it('a new mesh gets the volume on a host that its task may use', async () => {
  const fresh = await successorOf(await backedUp(2, store('h2')));
  await fresh.restoreAll();
  expect(rows(fresh)).toEqual(['saved']);
});

it.each([
  [{ overwrite: true }, 'saved'],
  [{ keepData: true }, 'later'],
])('a removed stack comes back with %j', async (options, text) => {
  const mesh = await backedUp(2, store());
  await write(mesh, 'later');
  await mesh.order('DELETE /stacks/:stack', undefined, { stack: 's' });
  await mesh.restore('s', { from, ...options });
  expect(rows(mesh)).toEqual([text]);
});

it('the volume of a new deploy is replaced only with overwrite', async () => {
  const mesh = await backedUp(1, store());
  await mesh.order('DELETE /stacks/:stack', undefined, { stack: 's' });
  await mesh.deploy('s', [store()]);
  await write(mesh, 'new');
  await expect(mesh.restore('s', {})).rejects.toThrow('--overwrite');
  await mesh.restore('s', { overwrite: true });
  expect(rows(mesh)).toEqual(['saved']);
});

it('a lost volume fails the backup after the rest, blocks no release, and comes from the backup before', async () => {
  const mesh = await backedUp(3, store('h3'), service('s_db', 'v1', ['s_db'], on('h1')));
  const db = (of: Mesh): string => folderOf(of.homeOf('s_db').docker, 's_db');
  pullPlug(mesh.bed, mesh.bed.machines.get('h3')!);
  await play(mesh.bed, 60_000);
  writeFiles(db(mesh), { a: 'newer' });
  await expect(mesh.backUp('s')).rejects.toThrow(/\/store of s_store.1 is on h3.*other volumes are saved/);
  const fresh = await successorOf(mesh, 3);
  await fresh.restore('s', { from });
  expect([rows(fresh), readFiles(db(fresh))]).toEqual([['saved'], { a: 'newer' }]);
  await mesh.order('POST /backups/:name/before-release', {}, { name: 's' });
});

it("a global service's volume fails the backup after the rest, and blocks no release", async () => {
  const mesh = await backedUp(1, store());
  await mesh.order('POST /backups/:name/before-release', {}, { name: 's' });
  await mesh.deploy('s', [store(), { ...service('s_each', 'v1', ['s_each']), Mode: { Global: {} } }]);
  await expect(mesh.backUp('s')).rejects.toThrow(/s_each is not included.*The rest is saved/);
  expect(JSON.stringify(overallStatus(mesh.state()).troubles)).toContain('s_each is not included');
  await mesh.order('POST /backups/:name/before-release', {}, { name: 's' });
});

it.each([
  ['has no repository', { snapshots: null }],
  ['cannot write to the repository', { snapshots: [], isReadOnly: true }],
])(
  "an anonymous volume whose host %s stops neither the rest's backup nor a release",
  async (_, repository) => {
    const mesh = await backedUp(2, store('h2'), service('s_db', 'v1', ['s_db'], on('h1')));
    const db = (of: Mesh): string => folderOf(of.homeOf('s_db').docker, 's_db');
    mesh.bed.machines.get('h2')!.docker.repository = repository;
    writeFiles(db(mesh), { a: 'newer' });
    await expect(mesh.backUp('s')).rejects.toThrow(/\/store of s_store.1 .*h2.*other volumes are saved/);
    const fresh = await successorOf(mesh);
    await fresh.restore('s', { from });
    expect([rows(fresh), readFiles(db(fresh))]).toEqual([['saved'], { a: 'newer' }]);
    await mesh.order('POST /backups/:name/before-release', {}, { name: 's' });
  },
);

it('the repository is created and tested on the host of the named volumes', async () => {
  const state = (await backedUp(2, store('h2'), service('s_db', 'v1', ['s_db'], on('h1')))).state();
  const plan = backupPlans(state).find(({ name }) => name === 's')!;
  expect(repositoryTestHosts(state, plan)?.map((host) => hostName(state, host))).toEqual(['h1']);
});

it('a job runs again on a database that comes from the backup before its success', async () => {
  const mesh = await newMesh(3);
  await mesh.order('POST /backups', { repository: from });
  const stack = (release: string) => [crm(release, on('h3'))[0]!, ...crm(release, on('h1')).slice(1)];
  await mesh.deploy('crm', stack('v1'));
  await mesh.backUp(MESH_BACKUP_NAME);
  await mesh.deploy('crm', stack('v2'));
  pullPlug(mesh.bed, mesh.bed.machines.get('h3')!);
  await play(mesh.bed, 60_000);
  await expect(mesh.backUp('crm')).rejects.toThrow('the other volumes are saved');
  const fresh = await successorOf(mesh, 3);
  await fresh.restore('crm', { from });
  expect(fresh.started).toContain('crm_migrate v2');

  const refusal = await fresh.restore('crm', { from, overwrite: true }).then(String, String);
  const [, at = ''] = /lacks crm_db.*--at (\S+) --overwrite/.exec(refusal) ?? [];
  await fresh.restore('crm', { from, overwrite: true, atMs: Date.parse(at) });
  expect(fresh.running()).toContain('crm_app v1');
});

it("a worker's volume is left out, and the worker gets no password, until `exclude` ends the failure", async () => {
  const mesh = await newMesh(2, { workers: ['h2'] });
  const worker = mesh.bed.machines.get('h2')!;
  // The first machine takes the orders.
  mesh.bed.machines.delete('h2');
  mesh.bed.machines.set('h2', worker);
  let toWorker = '';
  const { mesh: calls } = mesh.bed.machines.get('h1')!.member;
  const { call } = calls;
  calls.call = async (to, signal) => {
    const stream = await call(to, signal);
    const write = (message: Uint8Array) => {
      if (to === worker.host.id) toWorker += Buffer.from(message).toString();
      return stream.write(message);
    };
    return { ...stream, write };
  };
  const repository = { ...from, password: 'only for operators' };
  await mesh.order('POST /backups', { repository });
  await mesh.deploy('s', [store('h2'), service('s_db', 'v1', ['s_db'], on('h1'))]);
  await write(mesh, 'rows');
  await expect(mesh.backUp('s')).rejects.toThrow(
    /the worker h2 would get .* `s_store:\/store`.*rest is saved/,
  );
  await mesh.order('POST /backups', { repository, exclude: ['s_store:/store'] });
  await mesh.backUp('s');
  const saved = mesh.bed.repository.snapshots!.flatMap(({ paths }) => paths);
  expect(new Set(saved.filter((path) => path.startsWith('/volumes/')))).toEqual(new Set(['/volumes/s_db']));
  expect(toWorker).not.toContain(repository.password);
});

it('`exclude` leaves out a volume that could be saved, and no risk remains for it', async () => {
  const mesh = await backedUp(1, store());
  await mesh.order('POST /backups', { repository: from, exclude: ['s_store:/store'] });
  const state = mesh.state();
  const plan = backupPlans(state).find(({ name }) => name === 's')!;
  const leftOut = [{ name: '/store of s_store.1', why: 'it is excluded' }];
  expect(backupContents(state, plan)).toEqual({ volumes: [], leftOut, gaps: [] });
  expect(overallStatus(state).risks.map(({ kind }) => kind)).not.toContain('no-backup');
});

it('the written volume of a global service is a gap in the backup, unless it is excluded', async () => {
  const mesh = await newMesh(2);
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('s', [{ ...store(), Mode: { Global: {} } }]);
  const gaps = () =>
    backupContents(mesh.state(), backupPlans(mesh.state()).find(({ name }) => name === 's')!).gaps;
  expect(gaps()).toEqual([]);
  await write(mesh, 'rows');
  expect(gaps()).toEqual([expect.stringContaining('s_store has different data on each host')]);
  await mesh.order('POST /backups', { repository: from, exclude: ['s_store:/store'] });
  expect(gaps()).toEqual([]);
});

it('a volume that is younger than the last backup is not saved yet, unlike one that has moved since', async () => {
  const db = service('s_db', 'v1', ['s_db']);
  const mesh = await newMesh(2);
  const unsaved = async () =>
    (await mesh.order<BackupInfo>('GET /backups/:name', undefined, { name: 's' })).unsaved;
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('s', [db]);
  await mesh.backUp('s');
  await mesh.order('POST /volumes/:volume/move', {}, { volume: 's_db' });
  await mesh.deploy('s', [db, store()]);
  await write(mesh, 'rows');
  expect(await unsaved()).toEqual([expect.not.stringContaining('s_db')]);
  await mesh.backUp('s');
  expect(await unsaved()).toBeUndefined();
});
