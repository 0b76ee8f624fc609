/**
 * Restores of stacks and of whole meshes: which data and which release come back, and where (rules D35 to
 * D39).
 */

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ServiceInfo } from '../../../protocol/base/contract/api.ts';
import type { RestoredStack } from '../../../protocol/base/contract/recover.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { PUBLIC_ADDRESS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { whyBackupsPaused } from '../../../protocol/model/objects/mesh-backup.ts';
import { setAsideVolumes } from '../../../protocol/model/volumes/aside.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { hostsForBackup } from '../../../protocol/views/queries/backup.ts';
import {
  CRM,
  crm,
  fileOf,
  from,
  type Mesh,
  missingIn,
  newMesh,
  service,
  successorOf,
  withCrm,
} from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';

fakeMachine();

describe('a stack in its own mesh', () => {
  it.each(['v2', 'bad'])(
    'goes back from the release %s with its data, and runs no job until the next deploy',
    async (release) => {
      const mesh = await withCrm(2);
      await mesh.deploy('crm', [...crm(release), service('crm_added', release, [])]);
      mesh.write('damaged');
      mesh.started.length = 0;
      const { notes } = await mesh.restore('crm', { overwrite: true });
      await play(mesh.bed, 60_000);
      expect(mesh.read()).toEqual(['first', 'first']);
      expect(mesh.started.sort()).toEqual(['crm_app v1', 'crm_db v1']);
      expect(mesh.running()).toEqual(mesh.started);
      expect(notes.join()).toContain('`shoal update --force crm_migrate`');
      const services = await mesh.order<ServiceInfo[]>('GET /services');
      expect(services.map(({ update }) => update)).toEqual([null, null, null]);
      expect(listProblems(mesh.state())).toEqual([]);
      await mesh.deploy('crm', crm('v2'));
      expect(mesh.started.slice(2)).toEqual(['crm_migrate v2', 'crm_app v2']);
    },
  );

  it.each([
    ['pause', 'update-stopped'],
    ['rollback', 'rolled-back'],
  ] as const)(
    'returns the version that served after a failed update with %s',
    async (FailureAction, problem) => {
      const mesh = await withCrm(2);
      await mesh.deploy('crm', [...crm('v1'), service('crm_web', 'v1', [])]);
      await mesh.deploy('crm', [
        ...crm('v2'),
        { ...service('crm_web', 'bad', []), UpdateConfig: { FailureAction } },
      ]);
      expect(listProblems(mesh.state()).map(({ kind }) => kind)).toContain(problem);
      await mesh.backUp('crm');
      await mesh.restore('crm', { overwrite: true });
      await play(mesh.bed, 60_000);
      expect(mesh.running()).toEqual(['crm_app v2', 'crm_db v1', 'crm_web v1']);
      expect(listProblems(mesh.state())).toEqual([]);
    },
  );

  it('keeps its release after the loss of a host, and names the migration that its data lacks', async () => {
    const mesh = await withCrm(3);
    await mesh.deploy('crm', crm('v2'));
    pullPlug(mesh.bed, mesh.homeOf('crm_db'));
    mesh.started.length = 0;
    await play(mesh.bed, 30_000);
    const { notes } = await mesh.restore('crm', { resume: true });
    expect(mesh.running()).toEqual(['crm_app v2', 'crm_db v1']);
    expect(mesh.started.join()).not.toContain('migrate');
    expect(notes.join()).toContain('`shoal update --force crm_migrate`');
    expect(listProblems(mesh.state()).map(({ kind }) => kind)).toContain('job-undone');
  });

  it('does not bring back a service that a deploy has renamed, unless it goes back in time', async () => {
    const mesh = await withCrm();
    const services = [...crm('v1').slice(0, 2), service('crm_web', 'v1', ['crm_uploads'])];
    await mesh.order('POST /deploy', { stack: 'crm', services, prune: true });
    const { items } = await mesh.restore('crm', { resume: true });
    expect(items.filter(({ type, result }) => type !== 'image' && result === 'restored')).toEqual([]);
    expect(mesh.running()).toEqual(['crm_db v1', 'crm_web v1']);
    await mesh.restore('crm', { overwrite: true });
    expect(mesh.running()).toEqual(['crm_app v1', 'crm_db v1']);
  });

  it('reports a migration that the restore of one volume has lost, until the next release', async () => {
    const mesh = await withCrm();
    async function kindsAfter(volume: string): Promise<string[]> {
      await mesh.order('POST /volumes/:volume/restore', { overwrite: true }, { volume });
      return listProblems(mesh.state()).map(({ kind }) => kind);
    }
    expect(await kindsAfter('crm_db')).toEqual([]);
    await mesh.deploy('crm', crm('v2'));
    mesh.started.length = 0;
    expect(await kindsAfter('crm_uploads')).toEqual([]);
    expect(await kindsAfter('crm_db')).toEqual(['job-undone']);
    await mesh.backUp('crm');
    expect(await kindsAfter('crm_db')).toEqual(['job-undone']);
    expect(mesh.started.join()).not.toContain('migrate');
    await mesh.deploy('crm', crm('v3'));
    expect(listProblems(mesh.state())).toEqual([]);
  });

  it('reverts all volumes of one restore together, and none of another', async () => {
    const mesh = await withCrm();
    await mesh.restore('crm', { overwrite: true });
    await mesh.restore('crm', { overwrite: true });
    const volume = setAsideVolumes(mesh.state())[0]!.name;
    expect(await mesh.order('POST /volumes/:volume/revert', undefined, { volume })).toMatchObject({
      volumes: CRM,
    });
  });

  it('tells how to undo a restore only if that has set files aside', async () => {
    const mesh = await withCrm();
    const notesOfRestore = async () => (await mesh.restore('crm', { overwrite: true })).notes.join();
    for (const volume of CRM) rmSync(join(folderOf(mesh.homeOf(volume).docker, volume), 'a'));
    expect(await notesOfRestore()).not.toContain('shoal volume revert');
    expect(await notesOfRestore()).toContain('shoal volume revert');
  });

  it('names the bind mounts that a revert would not take back', async () => {
    const mesh = await withCrm();
    const Source = join(mesh.root, 'uploads');
    mkdirSync(Source);
    const ContainerSpec = { Image: 'app:1', Mounts: [{ Type: 'bind', Source, Target: '/uploads' }] };
    await mesh.deploy('crm', [...crm('v1'), service('crm_web', 'v1', [], { ContainerSpec })]);
    writeFileSync(join(folderOf(mesh.homeOf(Source).docker, Source), 'a'), 'first');
    await mesh.backUp('crm');
    const { notes } = await mesh.restore('crm', { overwrite: true });
    expect(notes.join()).toContain(`move the restored ${Source} away`);
    const volume = setAsideVolumes(mesh.state())[0]!.name;
    expect(await mesh.order('POST /volumes/:volume/revert', undefined, { volume })).toMatchObject({
      notes: expect.arrayContaining([expect.stringContaining(`${Source} does not go back`)]),
    });
  });

  it('plans with the moment of the data, which is later than the start of the backup', async () => {
    const mesh = await withCrm();
    const { files, paths } = mesh.bed.repository.snapshots!.findLast(({ hostname }) => hostname === 'crm')!;
    const manifest = JSON.parse(files[paths[0]!]!);
    manifest.volumes[0].takenAt = manifest.at + 25_000;
    files[paths[0]!] = JSON.stringify(manifest);
    const body = { overwrite: true, dryRun: true };
    const plan = await mesh.order<RestoredStack>('POST /stacks/:stack/restore', body, { stack: 'crm' });
    expect(Date.parse(plan.dataAt!) - Date.parse(plan.at)).toBe(25_000);
  });
});

describe('a new mesh', () => {
  async function withReader(): Promise<Mesh> {
    const old = await withCrm();
    await old.deploy('a', [service('a_report', 'v1', ['crm_uploads:ro'])]);
    await old.backUp(MESH_BACKUP_NAME);
    old.write('second');
    await old.backUp('crm');
    return successorOf(old);
  }

  it.each(['a crm', 'crm a', 'all'])(
    'gets a volume from its writer, on one host with the others: %s',
    async (way) => {
      const fresh = await withReader();
      if (way === 'all') expect(missingIn(await fresh.restoreAll())).toEqual([]);
      else for (const stack of way.split(' ')) await fresh.restore(stack, { from, resume: true });
      expect(fresh.read()).toEqual(['second', 'second']);
      expect(fresh.homeOf('crm_db').host.name).toBe(fresh.homeOf('crm_uploads').host.name);
      expect(fresh.running()).toEqual(['a_report v1', 'crm_app v1', 'crm_db v1']);
    },
  );

  it('gets the other stacks if one backup cannot be read, and that one at the next try', async () => {
    const fresh = await withReader();
    const broken = fresh.bed.repository.snapshots!.findLast(({ hostname }) => hostname === 'a')!;
    const { files } = broken;
    broken.files = { [broken.paths[0]!]: '{}' };
    expect(missingIn(await fresh.restoreAll())).toEqual(['a', from.to]);
    expect(fresh.running()).toEqual(['crm_app v1', 'crm_db v1']);
    broken.files = files;
    expect(missingIn(await fresh.restoreAll())).toEqual([]);
    expect(fresh.running()).toContain('a_report v1');
    expect(whyBackupsPaused(fresh.state(), from.to)).toBeNull();
  });

  it('gets the release of the data, also after an older file', async () => {
    const old = await withCrm();
    const file = await fileOf(old);
    await old.deploy('crm', crm('v2'));
    await old.backUp('crm');
    const fresh = await successorOf(old);
    await fresh.order('POST /restore', file);
    await fresh.restore('crm', { from });
    expect(fresh.started).toEqual(['crm_db v1', 'crm_app v2']);
  });

  it('does not count the volumes of an earlier deploy as restored', async () => {
    const fresh = await successorOf(await withCrm());
    await fresh.deploy('crm', crm('v1'));
    fresh.write('empty tables');
    expect(missingIn(await fresh.restoreAll())).toEqual(expect.arrayContaining([...CRM, from.to]));
    await fresh.restore('crm', { overwrite: true });
    expect(fresh.read()).toEqual(['first', 'first']);
    expect(missingIn(await fresh.restoreAll())).toEqual([]);
  });

  it('needs a successor for a label, and gets neither a public address nor a drain', async () => {
    const old = await withCrm();
    const host = { host: 'h1' };
    await old.order(
      'POST /hosts/:host/labels',
      { set: { disk: 'ssd', [PUBLIC_ADDRESS_LABEL]: '127.0.0.9' }, remove: [] },
      host,
    );
    await old.deploy('crm', crm('v1', { Placement: { Constraints: ['node.labels.disk==ssd'] } }));
    await old.order('POST /hosts/:host/availability', { availability: 'drain' }, host);
    await old.backUp(MESH_BACKUP_NAME);
    const file = await fileOf(old);
    const settingsIn = (mesh: Mesh) =>
      hostsForBackup(mesh.state()).map(({ labels, availability }) => [labels, availability]);
    const byFile = await newMesh(1);
    await byFile.order('POST /restore', file);
    expect(settingsIn(byFile)).toEqual([[{ disk: 'ssd' }, null]]);

    const fresh = await successorOf(old);
    await expect(fresh.restoreAll({ hosts: ['old1='] })).rejects.toThrow(
      /disk==ssd.*--host OLD=NEW; nothing was changed/,
    );
    expect([
      fresh.state().services.size,
      whyBackupsPaused(fresh.state(), from.to),
      settingsIn(fresh),
    ]).toEqual([0, null, []]);
    expect(missingIn(await fresh.restoreAll({ hosts: ['old1=h1'] }))).toEqual([]);
    expect(settingsIn(fresh)).toEqual([[{ disk: 'ssd' }, null]]);
  });

  it('writes no backup after a rehearsal, until the restore is forced', async () => {
    const fresh = await successorOf(await withCrm());
    await fresh.restoreAll({ answersAt: 'crm.test' });
    await expect(fresh.backUp('crm')).rejects.toThrow('--force');
    await fresh.restoreAll({ answersAt: 'crm.test', force: true });
    await fresh.backUp('crm');
  });
});
