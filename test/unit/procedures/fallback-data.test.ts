/** The data of the last version that worked is the service's data while that version may run (rule G13). */
import { mkdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { backupInfo } from '../../../protocol/views/backups/info.ts';
import { stackBackupPlan } from '../../../protocol/views/backups/plans.ts';
import { volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { listRisks } from '../../../protocol/views/risks/index.ts';
import { commandOk } from '../../../sim/mesh/mesh.ts';
import { ask, carryOut } from './ask.ts';
import { from, type Mesh, newMesh, service, successorOf } from './crm.ts';
import { folderOf, runningOn } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play } from './mesh.ts';

fakeMachine();

const NEW = 'crm_files';

const web = (release: string, volume: string): ServiceSpec => service('crm_web', release, [volume]);

const paused = (spec: ServiceSpec): ServiceSpec => ({ ...spec, UpdateConfig: { FailureAction: 'pause' } });

const folderIn = (mesh: Mesh, volume: string): string =>
  folderOf(mesh.bed.machines.get(volumeInfo(mesh.state(), volume).host!)!.docker, volume);

async function released(old: string, next: ServiceSpec): Promise<Mesh> {
  const mesh = await newMesh(2);
  await mesh.deploy('crm', [web('v1', old)]);
  await mesh.deploy('crm', [next]);
  await play(mesh.bed, 60_000);
  return mesh;
}

async function backUp(mesh: Mesh): Promise<string[]> {
  await mesh.order('POST /backups', { repository: from });
  await mesh.backUp(MESH_BACKUP_NAME);
  return backupInfo(mesh.state(), stackBackupPlan(mesh.state(), 'crm')!).volumes;
}

async function drain(mesh: Mesh, volume: string, withData = true) {
  const host = volumeInfo(mesh.state(), volume).host!;
  const machine = mesh.bed.machines.get(host)!;
  Object.assign(machine.member, { firewall: { known: () => [] } });
  const asked = ask(machine, {
    route: 'POST /hosts/:host/drain',
    params: { host },
    body: { withData },
  });
  await play(mesh.bed, 120_000, asked.end);
  await play(mesh.bed, 30_000);
  return { end: asked.end(), said: [...asked.said, ...(asked.messages ?? [])].join('\n'), data: asked.data };
}

describe.each(['/srv/crm/data', 'crm_old'])('a release that replaces %s', (old) => {
  const FAILING = [
    ['is undone', web('bad', NEW)],
    ['pauses', paused(web('bad', NEW))],
  ] as const;

  it.each(FAILING)('and %s leaves it in the backups, and restores bring it back', async (_, next) => {
    const mesh = await released(old, next);
    expect(mesh.running()).toEqual(['crm_web v1']);
    writeFiles(folderIn(mesh, old), { a: 'live' });
    expect(await backUp(mesh)).toContain(old);
    for (const isWhole of [true, false]) {
      const fresh = await successorOf(mesh);
      await (isWhole ? fresh.restoreAll() : fresh.restore('crm', { from }));
      expect(fresh.running()).toEqual(['crm_web v1']);
      expect(readFiles(folderIn(fresh, old))).toEqual({ a: 'live' });
    }
    writeFiles(folderIn(mesh, old), { a: 'a mistake' });
    await mesh.restore('crm', { overwrite: true });
    expect(mesh.running()).toEqual(['crm_web v1']);
    expect(readFiles(folderIn(mesh, old))).toEqual({ a: 'live' });
  });

  it.each(FAILING)('and %s leaves it in use, and at risk without a backup', async (_, next) => {
    const mesh = await released(old, next);
    expect(volumeInfo(mesh.state(), old)).toMatchObject({ services: ['crm_web'], usedBy: ['crm_web'] });
    const risk = () => listRisks(mesh.state()).find(({ kind }) => kind === 'no-backup');
    expect(JSON.stringify(risk())).toContain(old);
    await backUp(mesh);
    expect(risk()).toBeUndefined();
  });

  it('and fails keeps its host from a drain with data, until a rollback', async () => {
    const mesh = await released(old, paused(web('bad', NEW)));
    const { end, said } = await drain(mesh, old);
    expect([end, mesh.running()]).toEqual(['failed', ['crm_web v1']]);
    expect(said).toMatch(/^h\d was not drained: .*roll back or deploy a working release first$/);
    await mesh.order('POST /services/:service/rollback', undefined, { service: 'crm_web' });
    expect([(await drain(mesh, old)).end, mesh.running()]).toEqual(['done', ['crm_web v1']]);
  });

  it('and fails gets advice from a plain drain that works when followed', async () => {
    const mesh = await released(old, paused(web('bad', NEW)));
    const host = volumeInfo(mesh.state(), old).host!;
    const { said } = await drain(mesh, old, false);
    expect(said).not.toMatch(/shoal volume move|moves all of them/);
    expect(said).toMatch(/`shoal host activate h\d`, roll back .*`shoal host drain h\d --with-data`/);
    commandOk(mesh.bed.mesh, mesh.bed.machines.get(host)!.host, {
      command: 'setAvailability',
      host,
      availability: 'active',
    });
    await mesh.order('POST /services/:service/rollback', undefined, { service: 'crm_web' });
    expect([(await drain(mesh, old)).end, mesh.running()]).toEqual(['done', ['crm_web v1']]);
  });

  it.each([NEW, old])('and fails with %s ends a drain only when its host is empty', async (next) => {
    const mesh = await released(old, paused(web('bad', next)));
    const { docker } = mesh.bed.machines.get(volumeInfo(mesh.state(), old).host!)!;
    const { data } = await drain(mesh, old, false);
    expect(data).toMatchObject({ converged: runningOn(docker).length === 0 });
  });

  it('and keeps the mount does not hold up a drain when it fails', async () => {
    const mesh = await released(old, paused(web('bad', old)));
    const { host } = volumeInfo(mesh.state(), old);
    expect((await drain(mesh, old)).end).toBe('done');
    expect(volumeInfo(mesh.state(), old).host).not.toBe(host);
  });

  it('and is undone does not hold up a drain', async () => {
    const mesh = await released(old, web('bad', NEW));
    writeFiles(folderIn(mesh, old), { a: 'live' });
    expect([(await drain(mesh, old)).end, mesh.running()]).toEqual(['done', ['crm_web v1']]);
    expect(readFiles(folderIn(mesh, old))).toEqual({ a: 'live' });
  });

  it('and works leaves it unused', async () => {
    const mesh = await released(old, web('v2', NEW));
    expect(await backUp(mesh)).toEqual([NEW]);
    expect(volumeInfo(mesh.state(), old)).toMatchObject({ services: [], usedBy: [] });
    expect([(await drain(mesh, old)).end, mesh.running()]).toEqual(['done', ['crm_web v2']]);
  });
});

it.each([false, true])(
  'the own backup of a volume goes on after a failed switch (pause: %s)',
  async (pauses) => {
    function saved(release: string, volume: string): ServiceSpec {
      const backup = [{ volume, to: '/mnt/backups', schedule: '0 3 * * *', password: 'pw' }];
      const spec = service('crm_web', release, [volume], {}, { [BACKUP_LABEL]: JSON.stringify(backup) });
      Object.assign([spec.TaskTemplate.ContainerSpec.Mounts].flat()[0]!, { Target: '/data' });
      return spec;
    }
    const mesh = await newMesh(1);
    const file = { kind: 'secret', name: 'pw', bytes: Uint8Array.of(97), isFolder: false } as const;
    commandOk(mesh.bed.mesh, mesh.bed.mesh.hosts[0]!, { command: 'setFile', file, stack: null });
    await mesh.deploy('crm', [saved('v1', 'crm_old')]);
    const { docker } = mesh.homeOf('crm_old');
    mkdirSync(folderOf(docker, NEW), { recursive: true });
    writeFiles(folderOf(docker, NEW), { a: 'copy' });
    await mesh.deploy('crm', [pauses ? paused(saved('bad', NEW)) : saved('bad', NEW)]);
    await play(mesh.bed, 60_000);
    expect(mesh.running()).toEqual(['crm_web v1']);
    writeFiles(folderIn(mesh, 'crm_old'), { a: 'live' });
    await mesh.backUp('crm_old');
    expect(JSON.stringify(mesh.bed.repository.snapshots)).toContain('crm_old');
  },
);

it('a restore after a failed deploy names the release and the ports that it takes back', async () => {
  const front = (PublishedPort: number): ServiceSpec => ({
    ...service('crm_front', 'v1', []),
    EndpointSpec: { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort, PublishMode: 'ingress' }] },
  });
  const mesh = await newMesh(1, { range: parseAddressRange('10.208.0.0/21')! });
  await mesh.deploy('crm', [web('v1', NEW), front(8081)]);
  const services = [paused(web('bad', NEW)), front(8082)];
  await carryOut(mesh.bed, mesh.homeOf(NEW), {
    route: 'POST /deploy',
    body: { stack: 'crm', services },
  });
  await play(mesh.bed, 60_000);
  await backUp(mesh);
  async function restored(dryRun: boolean) {
    const { items } = await mesh.restore('crm', { overwrite: true, dryRun });
    return items.flatMap(({ type, name, result, detail }) =>
      type === 'service' ? [[name, result, detail]] : [],
    );
  }
  for (const dryRun of [true, false])
    expect(await restored(dryRun)).toEqual([
      ['crm_front', 'restored', 'ports 8082:80 -> 8081:80'],
      ['crm_web', 'restored', 'labels'],
    ]);
  expect(await restored(true)).toContainEqual(['crm_front', 'unchanged', null]);
});
