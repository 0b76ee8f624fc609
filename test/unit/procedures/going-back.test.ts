/** A restore keeps the present protection, and `latest` follows the data in use (rules G11, G12). */

import { describe, expect, it } from 'vitest';
import { exceptSupersededBackups } from '../../../agent/data/backups/displaced.ts';
import { beginVolumeDataSession } from '../../../agent/serve/api/endpoints/volume-data.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import type { DrillResult } from '../../../protocol/base/contract/clones.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import type { DataRewind } from '../../../protocol/model/objects/types/data-returns.ts';
import { stackServices } from '../../../protocol/model/services/find.ts';
import { withSpecLabels } from '../../../protocol/model/services/write.ts';
import { setAsideVolumes } from '../../../protocol/model/volumes/aside.ts';
import { isDiscardedByRewind } from '../../../protocol/model/volumes/rewinds.ts';
import { ask } from './ask.ts';
import { CRM, crm, from, type Mesh, service, successorOf, withCrm } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';

fakeMachine();

const fenced = (volume: string) =>
  standbyLabels({ [volume]: { copies: 1, everyMs: 20_000, isAuto: true, isFenced: true, afterMs: 20_000 } });

it('keeps automatic failover, also for a renamed service, and that failover repeats no migration', async () => {
  const mesh = await withCrm(3);
  const [db, migrate] = crm('v2');
  const web = service('crm_web', 'v2', ['crm_uploads'], {}, fenced('crm_uploads'));
  const services = [withSpecLabels(db!, fenced('crm_db')), migrate, web];
  await mesh.order('POST /deploy', { stack: 'crm', services, prune: true });
  const { items } = await mesh.restore('crm', { overwrite: true });
  const labels = Object.fromEntries(
    stackServices(mesh.state(), 'crm').map(({ name, spec }) => [name, spec.Labels]),
  );
  expect(labels).toMatchObject({ crm_db: fenced('crm_db'), crm_app: fenced('crm_uploads') });
  expect(items).toContainEqual({ type: 'service', name: 'crm_db', result: 'unchanged', detail: null });
  expect(items).toContainEqual({
    type: 'service',
    name: 'crm_migrate',
    result: 'restored',
    detail: 'labels',
  });
  mesh.started.length = 0;
  pullPlug(mesh.bed, mesh.homeOf('crm_db'));
  await play(mesh.bed, 90_000);
  expect(mesh.started).toContain('crm_db v1');
  expect(mesh.started.join()).not.toContain('migrate');
});

it.each([true, false])('does not bring rejected data back; a new backup succeeds: %s', async (succeeds) => {
  const mesh = await withCrm();
  const listed = async () =>
    (await mesh.order<BackupInfo>('GET /backups/:name', undefined, { name: 'crm' })).backups;
  mesh.write('damaged');
  await mesh.backUp('crm');
  const [damaged, good] = await listed();
  mesh.bed.repository.isReadOnly = !succeeds;
  await mesh.restore('crm', { overwrite: true, atMs: Date.parse(good!.dataAt!) });
  await mesh.restore('crm', { overwrite: true });
  expect(mesh.read()).toEqual(['first', 'first']);
  const backups = await listed();
  expect(backups).toHaveLength(succeeds ? 3 : 2);
  expect(backups.filter(({ isSuperseded }) => isSuperseded)).toMatchObject([{ id: damaged!.id }]);
  expect(mesh.bed.repository.snapshots!.at(-1)!.tags.includes('supersedes')).toBe(succeeds);
  await mesh.restore('crm', { overwrite: true, atMs: Date.parse(damaged!.dataAt!) });
  expect(mesh.read()).toEqual(['damaged', 'damaged']);
});

it.each([
  ['an external secret', true, false],
  ['an external secret that was also set before the backup', true, true],
  ['a secret of the file', false, false],
])('leaves nothing to deploy after it has taken back %s', async (_, isExternal, isSetBefore) => {
  const mesh = await withCrm();
  const file = (text: string) => ({ kind: 'secret', name: 'pw', content: btoa(text) });
  const set = (text: string) => mesh.order('POST /files', { ...file(text), stack: null });
  const services = crm('v1');
  for (const { TaskTemplate } of services)
    TaskTemplate.ContainerSpec['Secrets'] = [{ SecretName: 'pw', File: { Name: 'pw' } }];
  const deploy = (text: string) =>
    mesh.order('POST /deploy', { stack: 'crm', services, files: isExternal ? [] : [file(text)] });
  if (isExternal) await set('old');
  await deploy('old');
  if (isSetBefore) await set('saved');
  await mesh.backUp('crm');
  await (isExternal ? set : deploy)('new');
  const { notes } = await mesh.restore('crm', { overwrite: true });
  expect.soft(notes.join().includes('`shoal secret set pw`')).toBe(isExternal);
  mesh.started.length = 0;
  expect(await deploy('old')).toMatchObject(services.map(() => ({ result: 'unchanged' })));
  expect(mesh.started).toEqual([]);
});

it.each(['stack', 'mesh'])(
  'a restored %s has the secret that its servers were rolled back to',
  async (what) => {
    const mesh = await withCrm();
    const services = crm('v1');
    for (const { TaskTemplate } of services)
      TaskTemplate.ContainerSpec['Secrets'] = [{ SecretName: 'pw', File: { Name: 'pw' } }];
    const secretsIn = ({ state }: Mesh): string[] =>
      stackServices(state(), 'crm')
        .map(({ spec }) => Buffer.from(readFileContent(state(), fileUses(spec)[0]!.id)!.bytes).toString())
        .sort();
    for (const text of ['old', 'rejected']) {
      const files = [{ kind: 'secret', name: 'pw', content: btoa(text) }];
      await mesh.order('POST /deploy', { stack: 'crm', services, files });
    }
    await mesh.order('POST /stacks/:stack/rollback', {}, { stack: 'crm' });
    expect(secretsIn(mesh)).toEqual(['old', 'old', 'rejected']);
    await mesh.backUp(MESH_BACKUP_NAME);
    const fresh = await successorOf(mesh, 1);
    await (what === 'mesh' ? fresh.restoreAll() : fresh.restore('crm', { from }));
    expect(secretsIn(fresh)).toEqual(['old', 'old', 'old']);
  },
);

it('takes the mark back at a revert, and backs up the data that has returned', async () => {
  const mesh = await withCrm();
  const atMs = mesh.state().wall - 5_000;
  mesh.write('second');
  await mesh.backUp('crm');
  mesh.write('third');
  await mesh.restore('crm', { overwrite: true, atMs });
  await mesh.order('POST /volumes/:volume/revert', undefined, {
    volume: setAsideVolumes(mesh.state())[0]!.name,
  });
  const { backups } = await mesh.order<BackupInfo>('GET /backups/:name', undefined, { name: 'crm' });
  expect(backups.map(({ isSuperseded = false }) => isSuperseded)).toEqual([false, true, false, false]);
  await mesh.restore('crm', { overwrite: true });
  expect(mesh.read()).toEqual(['third', 'third']);
});

it('marks a backup only for the volume that has gone back', async () => {
  const mesh = await withCrm();
  const atMs = mesh.state().wall - 5_000;
  await mesh.backUp('crm');
  await mesh.order('POST /volumes/:volume/restore', { overwrite: true, atMs }, { volume: 'crm_db' });
  const { backups } = await mesh.order<BackupInfo>('GET /backups/:name', undefined, { name: 'crm' });
  expect(backups.map(({ supersededFor }) => supersededFor)).toEqual([undefined, ['crm_db'], undefined]);
});

async function deleteCrm(mesh: Mesh): Promise<void> {
  for (const { name } of stackServices(mesh.state(), 'crm'))
    await mesh.order('DELETE /services/:service', undefined, { service: name });
  for (const volume of CRM) await mesh.order('DELETE /volumes/:volume', undefined, { volume });
}

describe.each(CRM)('after only %s went back', (volume) => {
  const inUse = CRM.map((one) => (one === volume ? 'first' : 'second'));

  /** One backup in between lacks the volume. */
  async function goneBack(isRenewed: boolean) {
    const mesh = await withCrm(1, { range: parseAddressRange('10.200.0.0/16')! });
    const atMs = mesh.state().wall - 5_000;
    await mesh.deploy('crm', [service(volume === 'crm_db' ? 'crm_db' : 'crm_app', 'v2', [])]);
    await mesh.backUp('crm');
    const services = [service('crm_db', 'v3', ['crm_db']), service('crm_app', 'v3', ['crm_uploads'])];
    await mesh.order('POST /deploy', { stack: 'crm', services, prune: true });
    mesh.write('second');
    const secondAt = mesh.state().wall - 5_000;
    await mesh.backUp('crm');
    mesh.bed.repository.isReadOnly = !isRenewed;
    await mesh.order('POST /volumes/:volume/restore', { overwrite: true, atMs }, { volume });
    return { mesh, atMs, secondAt };
  }

  it('a drill and a restore of the mesh take the latest backup of each volume', async () => {
    const { mesh, atMs, secondAt } = await goneBack(false);
    const { volumes } = await mesh.order<DrillResult>('POST /stacks/:stack/drill', {}, { stack: 'crm' });
    const moments = volumes
      .toSorted((a, b) => a.name.localeCompare(b.name))
      .map(({ takenAt }) => Date.parse(takenAt));
    expect(moments.map((at) => (at < atMs ? 'first' : at > secondAt && 'second'))).toEqual(inUse);
    await deleteCrm(mesh);
    const { notes } = await mesh.restoreAll();
    expect(mesh.read()).toEqual(inUse);
    expect(notes).toContainEqual(expect.stringContaining(`crm: ${volume}: `));
  });

  it('a new mesh gets the data that was in use', async () => {
    const fresh = await successorOf((await goneBack(true)).mesh, 1);
    await fresh.restoreAll();
    expect(fresh.read()).toEqual(inUse);
  });
});

it("leads to a volume's own newer backup, which the restore of its stack has superseded", async () => {
  const mesh = await withCrm();
  const own = {
    volume: 'crm_db',
    to: 's3:s3.test/own',
    schedule: '0 0 29 2 *',
    password: 'crm_pass',
    credentials: 'crm_keys',
  };
  const files = Object.entries({ crm_pass: 'another', crm_keys: from.credentials }).map(([name, text]) => ({
    kind: 'secret',
    name,
    content: btoa(text),
  }));
  const services = [withSpecLabels(crm('v1')[0]!, { [BACKUP_LABEL]: JSON.stringify([own]) })];
  await mesh.order('POST /deploy', { stack: 'crm', services, files });
  await mesh.backUp('crm');
  mesh.write('second');
  await mesh.backUp('crm_db');
  const { notes } = await mesh.restore('crm', { overwrite: true });
  expect(mesh.read()).toEqual(['first', 'first']);
  const at = /volume restore crm_db --at (\S+)/.exec(notes.join())![1]!;
  const atMs = at === 'latest' ? undefined : Date.parse(at);
  await mesh.order('POST /volumes/:volume/restore', { overwrite: true, atMs }, { volume: 'crm_db' });
  expect(mesh.read()).toEqual(['second', 'first']);
});

it('takes a superseded backup of a lost volume, rather than an earlier backup that lacks it', async () => {
  const mesh = await withCrm(2);
  const volume = 'crm_files';
  const files = () => folderOf(mesh.homeOf(volume).docker, volume);
  const body = { as: volume, overwrite: true };
  for (let times = 0; times < 2; times++)
    await mesh.order('POST /volumes/:volume/restore', body, { volume: 'crm_uploads' });
  await mesh.deploy('crm', [service('crm_app', 'v2', [volume]), service('crm_db', 'v2', [])]);
  writeFiles(files(), { a: 'saved' });
  await mesh.backUp('crm');
  mesh.bed.repository.isReadOnly = true;
  const [aside] = setAsideVolumes(mesh.state());
  await mesh.order('POST /volumes/:volume/revert', undefined, { volume: aside!.name });
  await expect(mesh.restore('crm', { overwrite: true })).rejects.toThrow(/--at .* --at /);
  expect(readFiles(files())).not.toEqual({ a: 'saved' });
  pullPlug(mesh.bed, mesh.homeOf(volume));
  await play(mesh.bed, 60_000);
  await mesh.restore('crm', { resume: true });
  expect(mesh.running()).toContain('crm_app v2');
  expect(readFiles(files())).toEqual({ a: 'saved' });
});

it('counts the restore of a deleted stack at an earlier time as going back', async () => {
  const mesh = await withCrm();
  const atMs = mesh.state().wall - 5_000;
  mesh.write('damaged');
  await mesh.backUp('crm');
  await deleteCrm(mesh);
  await mesh.restore('crm', { atMs });
  await mesh.restore('crm', { overwrite: true });
  expect(mesh.read()).toEqual(['first', 'first']);
});

it('refuses a tar for a stalled host, whichever host is asked', async () => {
  const { bed, homeOf } = await withCrm(2);
  const primary = homeOf('crm_db');
  const { name, disk } = primary.host;
  disk.isFull = true;
  ask(primary, {
    route: 'POST /hosts/:host/labels',
    params: { host: name },
    body: { set: { a: 'b' }, remove: [] },
  });
  await play(bed, 15_000);
  for (const { member } of bed.machines.values()) {
    const request = { host: { member }, body: { volume: 'crm_db', action: 'write' } };
    await expect(beginVolumeDataSession(request as never)).rejects.toThrow(`shoal host rm ${name}`);
  }
});

it.each([1, 2, 3, 4, 5])('discards exactly the writes that the present data lacks: seed %i', (seed) => {
  const random = createRandom(seed);
  const returns: DataRewind[] = [];
  const backups = [[0]];
  let writes = [0];
  for (let at = 1; at < 60; at++) {
    if (randomBelow(random, 3) === 0) {
      writes = backups[randomBelow(random, backups.length)]!;
      returns.push({ since: writes.at(-1)!, at });
    } else {
      writes = [...writes, at];
      backups.push(writes);
    }
    expect(backups.map((one) => one.at(-1)!).filter((one) => !isDiscardedByRewind(returns, one))).toEqual(
      writes,
    );
  }
});

it('keeps a superseded backup as long as the one that has taken its place', () => {
  const common = { name: 'crm', kind: 'stack' as const, mesh: 'm', paths: [], isManifest: true };
  const all = [...'abcde'].map((id, at) => ({ ...common, id, at, supersedes: 'cd'.includes(id) }));
  expect([...exceptSupersededBackups(all, [...'abc'])]).toEqual(['a']);
  expect([...exceptSupersededBackups(all, [...'abcd'])]).toEqual([...'abcd']);
});
