/** A recovery takes no older or empty data while newer data may exist, and chooses its hosts (rule D20). */

import { expect, it, vi } from 'vitest';
import type { RecoveryPlan } from '../../../protocol/base/contract/recovery.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL, BUILT_IMAGE_ID_LABEL } from '../../../protocol/base/formats/labels.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { allAnonymousVolumes } from '../../../protocol/model/volumes/anonymous.ts';
import { measureLoads } from '../../../sim/mesh/loads.ts';
import { ask } from './ask.ts';
import { from, type Mesh, newMesh, service } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { fakeFileTimes } from './fakes/file-times.ts';
import { writeFiles } from './fakes/files.ts';
import { withoutImages } from './fakes/images.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Machine, play, pullPlug } from './mesh.ts';
import { operatorAt } from './operator.ts';
import { threeVolumes } from './three-volumes.ts';

fakeMachine();
fakeFileTimes();

const params = { stack: 'crm' };
const liveIn = ({ bed }: Mesh): Machine[] =>
  [...bed.machines.keys()]
    .sort()
    .map((name) => bed.machines.get(name)!)
    .filter(({ life }) => !life.isDead);

async function lose({ bed }: Mesh, machine: Machine): Promise<void> {
  pullPlug(bed, machine);
  await play(bed, 60_000);
}

/** Also returns the result of a recovery that leaves volumes waiting. */
async function recover(mesh: Mesh): Promise<RecoveryPlan> {
  const asked = ask(liveIn(mesh)[0]!, { route: 'POST /stacks/:stack/recover', params });
  await play(mesh.bed, 60_000, asked.end);
  await play(mesh.bed, 15_000);
  return asked.data as RecoveryPlan;
}

/** Lets every restic fail whose container or input matches. */
function failRestic(mesh: Mesh, pattern: RegExp): void {
  for (const { restics } of liveIn(mesh).map(({ docker }) => docker))
    vi.spyOn(restics, 'set').mockImplementation((id, restic) => {
      const { end } = restic;
      const write = vi.spyOn(restic.socket, 'write');
      restic.end = (...result) =>
        pattern.test(JSON.stringify([restic.body, write.mock.calls])) ? end(1) : end(...result);
      return Map.prototype.set.call(restics, id, restic);
    });
}

function store(task = {}): ServiceSpec {
  const spec = service('crm_store', 'v1', [], task);
  spec.TaskTemplate.ContainerSpec['Mounts'] = [{ Type: 'volume', Target: '/store' }];
  return spec;
}

/** Deploys the services on the second of two hosts, with backups. */
async function onSecondHost(services: ServiceSpec[]) {
  const mesh = await newMesh(2);
  const [other, home] = liveIn(mesh) as [Machine, Machine];
  const set = (availability: string) =>
    mesh.order('POST /hosts/:host/availability', { availability }, { host: other.host.name });
  await mesh.order('POST /backups', { repository: from });
  await set('pause');
  await mesh.deploy('crm', services);
  await set('active');
  async function writeStore(): Promise<void> {
    writeFiles(folderOf(home.docker, allAnonymousVolumes(mesh.state())[0]!.volume), { key: 'value' });
    await play(mesh.bed, 60_000);
  }
  return { mesh, other, home, writeStore };
}

const FAILING = [/"snapshots"/, /"Cmd":\["restore"/];

it.each(FAILING)('a failover takes no volume along whose newer backup fails at %s', async (failing) => {
  const { mesh, bed, gather, write } = await threeVolumes(1, 2, [600_000, 600_000, 0], true);
  await mesh.order('POST /backups', { repository: from, exclude: ['crm_db'] });
  const home = await gather();
  await play(bed, 60_000);
  write();
  await mesh.backUp('crm');
  await lose(mesh, home);
  failRestic(mesh, failing);
  const { waiting } = await recover(mesh);
  expect(waiting.map(({ name }) => name)).toEqual(['crm_queue', 'crm_uploads']);
  expect(mesh.running()).toEqual(['crm_db v1']);
});

it.each(FAILING)('a failover empties no anonymous volume whose backup fails at %s', async (failing) => {
  const labels = standbyLabels({ crm_db: { copies: 1, everyMs: 5_000 } });
  const db = service('crm_db', 'v1', ['crm_db'], {}, labels);
  const { mesh, home, writeStore } = await onSecondHost([db, store()]);
  await writeStore();
  await mesh.backUp('crm');
  await play(mesh.bed, 20_000);
  await lose(mesh, home);
  failRestic(mesh, failing);
  await recover(mesh);
  expect(mesh.running()).toEqual(['crm_db v1']);
  vi.restoreAllMocks();
  expect(await recover(mesh)).toMatchObject({ volumes: [{ source: 'backup' }], waiting: [] });
  expect(mesh.running()).toEqual(['crm_db v1', 'crm_store v1']);
});

it('an anonymous volume with a backup waits while no host suits its task', async () => {
  const { mesh, home, writeStore } = await onSecondHost([
    store({ Placement: { Constraints: ['node.hostname==h2'] } }),
  ]);
  await writeStore();
  await mesh.backUp('crm');
  await lose(mesh, home);
  expect(await recover(mesh)).toMatchObject({ volumes: [], waiting: [expect.anything()] });
});

it('an anonymous volume starts empty if the repository turns out to lack it', async () => {
  const { mesh, home, writeStore } = await onSecondHost([store()]);
  await writeStore();
  await mesh.backUp('crm');
  await lose(mesh, home);
  mesh.bed.repository.snapshots = [];
  expect(await recover(mesh)).toMatchObject({ volumes: [{ source: 'empty' }], waiting: [] });
});

/** The database is in the mesh's backups, and has a repository of its own. */
async function withOwnRepository() {
  const mesh = await newMesh(2);
  const own = {
    to: 's3:s3.test/own',
    schedule: '0 0 29 2 *',
    password: 'pass',
    credentials: 'keys',
    volume: 'crm_db',
  };
  const services = [service('crm_db', 'v1', ['crm_db'], {}, { [BACKUP_LABEL]: JSON.stringify([own]) })];
  function setPassword(bytes: Buffer) {
    const files = [
      { kind: 'secret', name: 'pass', content: bytes.toString('base64') },
      { kind: 'secret', name: 'keys', content: btoa(from.credentials) },
    ];
    return mesh.order('POST /deploy', { stack: 'crm', services, files });
  }
  await mesh.order('POST /backups', { repository: from });
  await setPassword(Buffer.from('its own'));
  return { mesh, setPassword };
}

it('takes no older copy in place of a backup whose password is unusable', async () => {
  const { mesh, setPassword } = await withOwnRepository();
  const home = liveIn(mesh).find((one) => one !== mesh.homeOf('crm_db'))!;
  await mesh.order('POST /volumes/:volume/move', { to: home.host.name }, { volume: 'crm_db' });
  await mesh.backUp('crm_db');
  await setPassword(Buffer.from('häsh', 'latin1'));
  await lose(mesh, home);
  const waiting = [{ why: expect.stringContaining('pass is not text') }];
  expect(await recover(mesh)).toMatchObject({ volumes: [], waiting });
});

it.each([
  [['crm', 'crm_db'], []],
  [['crm_db', 'crm'], ['crm_db v1']],
])('an unreadable repository counts only if it has the newest backup: %j', async (names, running) => {
  const { mesh } = await withOwnRepository();
  for (const name of names) await mesh.backUp(name);
  await lose(mesh, mesh.homeOf('crm_db'));
  // The fake has one repository for all addresses.
  const { repository } = mesh.bed;
  repository.snapshots = repository.snapshots!.filter(({ hostname }) => hostname !== 'crm_db');
  failRestic(mesh, /s3.test\/own/);
  await recover(mesh);
  expect(mesh.running()).toEqual(running);
});

/** Backs up the stack on three hosts. */
async function backedUp(spec: ServiceSpec): Promise<Mesh> {
  const mesh = await newMesh(3);
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', [spec]);
  await mesh.backUp('crm');
  return mesh;
}

const on = ({ host }: Machine) => ({ Placement: { Constraints: [`node.hostname==${host.name}`] } });

it("restores a replica's volume apart from the other replica, even on a host with more volumes", async () => {
  const spec = service('crm_db', 'v1', ['crm_db{{.Task.Slot}}']);
  const mesh = await backedUp({ ...spec, Mode: { Replicated: { Replicas: 2 } } });
  const [first, second, third] = liveIn(mesh) as [Machine, Machine, Machine];
  for (const [volume, to] of [
    ['crm_db1', first],
    ['crm_db2', second],
  ] as const)
    await mesh.order('POST /volumes/:volume/move', { to: to.host.name }, { volume }).catch(String);
  await mesh.deploy('blog', [service('blog_db', 'v1', ['blog_a', 'blog_b'], on(third))]);
  await mesh.backUp('crm');
  await lose(mesh, second);
  expect((await recover(mesh)).volumes).toMatchObject([{ name: 'crm_db2', host: third.host.name }]);
});

it.each(['little disk space', 'more volumes'])(
  'restores a backup elsewhere if a host has %s',
  async (what) => {
    const mesh = await backedUp(service('crm_db', 'v1', ['crm_db']));
    const home = mesh.homeOf('crm_db');
    const [first, second] = liveIn(mesh).filter((one) => one !== home) as [Machine, Machine];
    const isFull = what === 'little disk space';
    await mesh.deploy('blog', [service('blog_db', 'v1', ['blog_db'], on(isFull ? second : first))]);
    const full = { disks: [{ usedBytes: 93e9, freeBytes: 7e9 }] };
    if (isFull)
      measureLoads(mesh.bed.mesh, {
        ofHost: (host) => (host === first.host ? full : {}),
        bytesOf: () => 1e6,
      });
    await lose(mesh, home);
    expect((await recover(mesh)).volumes).toMatchObject([{ host: second.host.name }]);
  },
);

it('names the command that takes a host after a restore has failed', async () => {
  const mesh = await backedUp(service('crm_db', 'v1', ['crm_db']));
  await lose(mesh, mesh.homeOf('crm_db'));
  failRestic(mesh, /"Cmd":\["restore"/);
  const { waiting } = await recover(mesh);
  expect(waiting[0]?.fixes[0]?.command).toMatch(/^shoal volume restore crm_db --at latest --host /);
});

it.each([[['crm_db']], [[]]])('first loads an image that no live host has (volumes: %j)', async (volumes) => {
  const spec = service('crm_db', 'v1', volumes);
  Object.assign(spec.TaskTemplate.ContainerSpec.Labels!, { [BUILT_IMAGE_ID_LABEL]: 'sha256:1' });
  const { mesh, home } = await onSecondHost([spec]);
  await mesh.backUp('crm');
  await lose(mesh, home);
  const loaded = withoutImages(mesh.bed);
  const images = () => mesh.order<RecoveryPlan>('GET /stacks/:stack/recover', undefined, params);
  failRestic(mesh, /"Cmd":\["restore"/);
  const planned = await images();
  await recover(mesh);
  expect([loaded, planned.images, (await images()).images]).toEqual([['app:1'], ['app:1'], []]);
});

it.each([true, false])('a backup dates an anonymous volume only if it has any (%s)', async (hasIt) => {
  const { mesh, home, other, writeStore } = await onSecondHost([store()]);
  // Like each backup of 0.8, this one is newer than the volume and lacks it.
  await mesh.backUp('crm');
  await writeStore();
  if (hasIt) await mesh.backUp('crm');
  await lose(mesh, home);
  const loss = hasIt ? /all writes since \d/ : /all writes since an unknown time|all data/;
  expect(operatorAt(mesh.bed, other, []).firstCommand()?.effect).toMatch(loss);
});
