/**
 * What keeps a restore from harming the old mesh, another stack or a fence, and from ending well on the wrong
 * data.
 */

import { Resolver } from 'node:dns/promises';
import { EventEmitter } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { Readable } from 'node:stream';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { hasStandby } from '../../../protocol/auction/standby/fail-over.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { DOMAINS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { whyBackupsPaused } from '../../../protocol/model/objects/mesh-backup.ts';
import { backedUpVolumeNames } from '../../../protocol/views/backups/contents.ts';
import { backupPlans } from '../../../protocol/views/backups/plans.ts';
import { commandOk } from '../../../sim/mesh/mesh.ts';
import { FENCED } from '../standby/story.ts';
import { CRM, crm, from, missingIn, service, successorOf, withCrm } from './crm.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';

fakeMachine();

const REHEARSE = { answersAt: 'crm.test' };

/** Lets this mesh answer at every domain, without a network. */
function answerAs(mesh: string): void {
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(Resolver.prototype, 'resolve4').mockResolvedValue(['127.0.0.9']);
  vi.spyOn(Resolver.prototype, 'resolve6').mockResolvedValue([]);
  function end(): EventEmitter {
    const asked = new EventEmitter();
    setTimeout(() => asked.emit('response', Readable.from([mesh])), 1);
    return asked;
  }
  for (const client of [http, https]) vi.spyOn(client, 'request').mockReturnValue({ end } as never);
}

it('a restore that needs a revoked grant is refused before it stops or replaces anything', async () => {
  const mesh = await withCrm();
  await mesh.order('POST /files', { kind: 'secret', name: 'mail_key', content: btoa('key'), stack: null });
  const mailer = service('crm_mail', 'v1', []);
  mailer.TaskTemplate.ContainerSpec.Secrets = [{ SecretName: 'mail_key', File: { Name: 'mail_key' } }];
  await mesh.deploy('crm', [...crm('v1'), mailer]);
  await mesh.backUp(MESH_BACKUP_NAME);
  const grant = { stack: 'crm', grants: [{ kind: 'secret', name: 'mail_key' }] };
  await mesh.order('POST /grants/revoke', grant);
  await mesh.deploy('crm', [...crm('v1'), service('crm_mail', 'v2', [])]);
  mesh.write('second');
  const running = mesh.running();
  const restore = () => mesh.restore('crm', { overwrite: true });
  await expect(restore()).rejects.toThrow('`shoal stack grant crm --secret mail_key`');
  expect([mesh.read(), mesh.running()]).toEqual([['second', 'second'], running]);
  await mesh.order('POST /grants', grant);
  await restore();
  expect(mesh.read()).toEqual(['first', 'first']);
});

describe('a rehearsal', () => {
  it('stays one, and does not go live on its stale data', async () => {
    const old = await withCrm();
    old.write('second');
    const { length } = old.bed.repository.snapshots!;
    await old.backUp(MESH_BACKUP_NAME);
    const fresh = await successorOf(old, 1);
    const later = fresh.bed.repository.snapshots!.splice(length);
    await fresh.restoreAll(REHEARSE);
    expect(await fresh.restoreAll()).toMatchObject(REHEARSE);
    fresh.bed.repository.snapshots!.push(...later);
    await expect(fresh.restoreAll({ force: true })).rejects.toThrow('`shoal restore crm --overwrite`');
    await fresh.restore('crm', { overwrite: true });
    expect(missingIn(await fresh.restoreAll({ force: true }))).toEqual([]);
    expect([fresh.read(), whyBackupsPaused(fresh.state(), from.to)]).toEqual([['second', 'second'], null]);
  });

  it('keeps its backups paused through a restore from another repository', async () => {
    const fresh = await successorOf(await withCrm(), 1);
    await fresh.restoreAll(REHEARSE);
    await fresh.restoreAll({ from: { ...from, to: 's3:s3.test/other' } });
    expect(whyBackupsPaused(fresh.state(), from.to)).toContain(from.to);
    expect(whyBackupsPaused(fresh.state(), 's3:s3.test/other')).toBeNull();
  });

  it('starts no stack that writes to a file server', async () => {
    const old = await withCrm();
    const spec = service('wiki_app', 'v1', []);
    const DriverConfig = { Name: 'local', Options: { type: 'nfs', o: 'addr=127.0.0.9', device: ':/wiki' } };
    spec.TaskTemplate.ContainerSpec['Mounts'] = [
      { Type: 'volume', Source: 'wiki_files', Target: '/files', VolumeOptions: { DriverConfig } },
    ];
    await old.deploy('wiki', [spec]);
    await old.backUp(MESH_BACKUP_NAME);
    const fresh = await successorOf(old, 1);
    expect(missingIn(await fresh.restoreAll(REHEARSE))).toEqual([]);
    await fresh.restore('wiki', { overwrite: true });
    expect(fresh.started).not.toContain('wiki_app v1');
    await fresh.restoreAll({ force: true });
    expect(fresh.running()).toContain('wiki_app v1');
  });

  it('is one if a successor of the saved mesh answers', async () => {
    const old = await withCrm();
    await old.deploy('site', [service('site_web', 'v1', [], {}, { [DOMAINS_LABEL]: 'http://crm.test' })]);
    await old.backUp(MESH_BACKUP_NAME);
    const fresh = await successorOf(old, 1);
    const snapshots = fresh.bed.repository.snapshots!;
    const atMs = 4e12;
    snapshots.push({ ...snapshots.at(-1)!, tags: ['manifest', 'kind=mesh', `run=${2 * atMs}`, 'mesh=heir'] });
    answerAs('heir');
    expect(await fresh.restoreAll({ atMs, dryRun: true })).toMatchObject(REHEARSE);
  });
});

describe('the restore of a mesh', () => {
  it.each(['no stacks', 'only single stacks'])(
    'names the mesh before one that has saved %s',
    async (what) => {
      const fresh = await successorOf(await withCrm(), 1);
      await play(fresh.bed, 60_000);
      if (what === 'no stacks') await fresh.order('POST /backups', { repository: from });
      else await fresh.restoreAll();
      await fresh.backUp(what === 'no stacks' ? MESH_BACKUP_NAME : 'crm');
      const refusal = String(await fresh.restoreAll().catch(String));
      expect(refusal).toContain(what);
      const atMs = Date.parse(/--at (\S+)/.exec(refusal)![1]!);
      expect(await fresh.restoreAll({ atMs })).toMatchObject({ mesh: 'another' });
      expect(fresh.read()).toEqual(['first', 'first']);
    },
  );

  it('refuses a mesh that is in use', async () => {
    const fresh = await successorOf(await withCrm(), 1);
    await fresh.deploy('blog', [service('blog_web', 'v1', [])]);
    await expect(fresh.restoreAll()).rejects.toThrow(/blog_web.*nothing was changed/);
  });

  it('fails if no backup can be written afterwards', async () => {
    const fresh = await successorOf(await withCrm(), 1);
    fresh.bed.repository.isReadOnly = true;
    expect(missingIn(await fresh.restoreAll())).toEqual([from.to]);
  });
});

it("an overwrite takes no other stack's writes back", async () => {
  const mesh = await withCrm();
  await mesh.deploy('a', [service('a_app', 'v1', ['crm_uploads', 'common'])]);
  await mesh.backUp('a');
  await mesh.deploy('b', [service('b_app', 'v1', ['common'])]);
  mesh.write('second');
  await expect(mesh.restore('a', { overwrite: true })).rejects.toThrow('`shoal stop b_app`');
  await mesh.order('POST /stop', { names: ['b_app'] });
  await mesh.restore('a', { overwrite: true });
  expect(mesh.read()).toEqual(['second', 'second']);
});

it.each([
  ['a volume that the stack declares', 'a_data', 'a_data'],
  ['a folder inside its own', '/data', '/data/uploads'],
])('an overwrite takes no writes back that another stack has made to %s', async (_, own, other) => {
  const mesh = await withCrm();
  const [mine, theirs] = [own, other].map((one) => (one.startsWith('/') ? mesh.root + one : one));
  await mesh.deploy('a', [service('a_app', 'v1', [mine!])]);
  await mesh.backUp('a');
  await mesh.deploy('b', [service('b_app', 'v1', [theirs!]), service('b_view', 'v1', [`${theirs}:ro`])]);
  await expect(mesh.restore('a', { overwrite: true })).rejects.toThrow('`shoal stop b_app`');
  await mesh.order('POST /stop', { names: ['b_app'] });
  await mesh.restore('a', { overwrite: true });
});

it('a minority gives a fenced volume no older data, until its primary is removed', async () => {
  const mesh = await withCrm(3);
  await mesh.deploy('crm', [service('crm_db', 'v1', ['crm_db'], {}, standbyLabels({ crm_db: FENCED }))]);
  const home = mesh.homeOf('crm_db');
  const [left, other] = [...mesh.bed.machines.values()]
    .filter((one) => one !== home)
    .sort(
      (a, b) =>
        Number(hasStandby(mesh.state(), 'crm_db', a.host.id)) -
        Number(hasStandby(mesh.state(), 'crm_db', b.host.id)),
    );
  for (const machine of [home, other!]) pullPlug(mesh.bed, machine);
  await play(mesh.bed, 60_000);
  await expect(mesh.restore('crm', { resume: true })).rejects.toThrow('is fenced');
  for (const route of ['POST /volumes/:volume/restore', 'POST /volumes/:volume/use'] as const)
    await expect(mesh.order(route, { host: left!.host.name }, { volume: 'crm_db' })).rejects.toThrow(
      'is fenced',
    );
  commandOk(mesh.bed.mesh, left!.host, { command: 'removeHost', host: home.host.name });
  await mesh.restore('crm', { resume: true });
  expect(mesh.read()).toEqual(['first', 'first']);
});

it('a new volume is not yet protected, a restored one names its migration, and a removed stack comes back', async () => {
  const mesh = await withCrm();
  await mesh.deploy('crm', [...crm('v2'), service('crm_new', 'v2', ['crm_new'])]);
  expect(backupPlans(mesh.state()).flatMap((plan) => backedUpVolumeNames(mesh.state(), plan))).toEqual(CRM);
  const { notes } = await mesh.order(
    'POST /volumes/:volume/restore',
    { overwrite: true },
    { volume: 'crm_db' },
  );
  expect(notes.join()).toContain('`shoal update --force crm_migrate`');
  await mesh.order('DELETE /stacks/:stack', undefined, { stack: 'crm' });
  await mesh.restore('crm', { resume: true });
  expect(mesh.running()).toEqual(['crm_app v1', 'crm_db v1']);
});
