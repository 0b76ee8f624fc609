/** What `status` and `recover` say in an outage is true, and names what the operator knows. */
import { expect, it } from 'vitest';
import type { FailoverProgress } from '../../../protocol/base/contract/failovers.ts';
import type { RecoveryPlan } from '../../../protocol/base/contract/recovery.ts';
import { DEPENDS_ON_LABEL } from '../../../protocol/base/formats/labels.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { boot } from '../../../sim/machine/host.ts';
import { carryOut } from './ask.ts';
import { crm, from, type Mesh, newMesh, service } from './crm.ts';
import { endContainer, folderOf, runningOn } from './fakes/engine.ts';
import { fakeFileTimes, writeDatedFiles } from './fakes/file-times.ts';
import { enter } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Machine, play, pullPlug } from './mesh.ts';
import { operatorAt } from './operator.ts';
import { wallOf } from './sequences/oracle.ts';

fakeMachine();
fakeFileTimes();

const params = { stack: 'crm' };
const on = (host: string) => ({ Placement: { Constraints: [`node.hostname==${host}`] } });
const live = ({ bed }: Mesh) => [...bed.machines.values()].filter(({ life }) => !life.isDead);
const operatorOf = (mesh: Mesh) => operatorAt(mesh.bed, live(mesh)[0]!, []);
const recover = (mesh: Mesh) => mesh.order<RecoveryPlan>('POST /stacks/:stack/recover', {}, params);

async function lose(mesh: Mesh, host = mesh.homeOf('crm_db')) {
  pullPlug(mesh.bed, host);
  await play(mesh.bed, 90_000);
  return host;
}

/** The app on h1 reaches its database on h2 only through the migration, or names no dependency at all. */
async function appApart(dependsOn: string | null): Promise<Mesh> {
  const mesh = await newMesh(3);
  const [db, migrate] = crm('v1', on('h2'));
  const web = service('crm_web', 'v1', [], on('h1'), dependsOn ? { [DEPENDS_ON_LABEL]: dependsOn } : {});
  await mesh.deploy('crm', [db!, migrate!, web]);
  await play(mesh.bed, 120_000);
  return mesh;
}

async function crashApp({ bed }: Mesh): Promise<void> {
  const machine = bed.machines.get('h1')!;
  bed.onStart = (_, container) => {
    if (container.labels['run'] !== 'crm_web v1') return;
    endContainer(container);
    container.seen.exitCode = 1;
  };
  for (const container of runningOn(machine.docker)) {
    bed.onStart(machine, container);
    enter(machine.life, () => machine.docker.report?.(container.seen.name));
  }
  await play(bed, 90_000);
}

const MIGRATED = 'crm_migrate:service_completed_successfully';

it('blames the lost host for an app that misses the database of its migration', async () => {
  const mesh = await appApart(MIGRATED);
  await lose(mesh);
  await crashApp(mesh);
  const problems = listProblems(mesh.state());
  expect(problems.map(({ subject }) => subject.name)).toContain('crm_web');
  expect(problems.filter(({ causedBy }) => !causedBy)).toMatchObject([{ kind: 'host-failed' }]);
});

it.each([MIGRATED, null])('first offers to start a database that is stopped (%s)', async (dependsOn) => {
  const mesh = await appApart(dependsOn);
  await mesh.order('POST /stop', { names: ['crm_db'] });
  await crashApp(mesh);
  expect(operatorOf(mesh).firstCommand()?.command, operatorOf(mesh).told()).toBe('shoal start crm_db');
});

it('dates the copy of a returned host by its loss, and names an anonymous volume by its path', async () => {
  const mesh = await newMesh(2);
  const queue = service('crm_queue', 'v1', []);
  Object.assign(queue.TaskTemplate.ContainerSpec, {
    Image: 'queue:1',
    Mounts: [{ Type: 'volume', Target: '/data' }],
  });
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', [service('crm_db', 'v1', ['crm_db']), queue]);
  const { docker } = mesh.homeOf('crm_db');
  for (const volume of runningOn(docker).flatMap(({ volumes }) => volumes))
    writeDatedFiles(mesh.bed.mesh.world, folderOf(docker, volume), { a: 'row' });
  await play(mesh.bed, 60_000);
  await mesh.backUp('crm');
  const lostAt = wallOf(mesh.bed);
  const first = await lose(mesh);
  expect(operatorOf(mesh).screen()).toContain('newest data of /data of crm_queue.1, crm_db');
  expect(operatorOf(mesh).screen()).not.toMatch(/[0-9a-f]{64}/);
  await recover(mesh);
  const second = mesh.homeOf('crm_db');
  boot(first.host);
  await play(mesh.bed, 20_000);
  await lose(mesh, second);
  const { volumes } = await recover(mesh);
  expect(volumes.map(({ source }) => source)).toEqual(['copy', 'copy']);
  for (const { until } of volumes) expect(Math.abs(until! - lostAt)).toBeLessThan(15_000);
});

it('says that a job has run again only for the volumes that a command has switched', async () => {
  const mesh = await newMesh(3);
  const specs = crm('v1');
  specs[0]!.Labels = standbyLabels({ crm_db: { copies: 1, everyMs: 600_000 } });
  await mesh.deploy('crm', specs.slice(0, 1));
  const route = 'POST /deploy';
  await carryOut(mesh.bed, live(mesh)[0]!, { route, body: { stack: 'crm', services: specs } });
  await play(mesh.bed, 10_000, () => mesh.started.includes('crm_migrate v1'));
  await lose(mesh);
  await recover(mesh);
  async function notesAbout(volumes: string): Promise<string[]> {
    const order = { route: 'GET /failovers/:stack', params, query: { volumes } } as const;
    return (await carryOut<FailoverProgress>(mesh.bed, live(mesh)[0]!, order)).notes;
  }
  expect(await notesAbout('crm_db')).toEqual(['crm_migrate has run again']);
  expect(await notesAbout('')).toEqual([]);
});

it('names the files of an anonymous volume that started empty, once their host is back', async () => {
  const mesh = await newMesh(2);
  const queue = service('crm_queue', 'v1', []);
  queue.TaskTemplate.ContainerSpec['Mounts'] = [{ Type: 'volume', Target: '/data' }];
  await mesh.deploy('crm', [queue]);
  const volumeOn = ({ docker }: Machine) => runningOn(docker)[0]?.volumes[0];
  const home = live(mesh).find(volumeOn)!;
  const old = volumeOn(home)!;
  writeDatedFiles(mesh.bed.mesh.world, folderOf(home.docker, old), { a: 'row' });
  await play(mesh.bed, 60_000);
  await lose(mesh, home);
  await recover(mesh);
  const fresh = volumeOn(live(mesh)[0]!);
  boot(home.host);
  await play(mesh.bed, 30_000);
  expect(operatorOf(mesh).screen()).toContain(
    `shoal volume backup ${old} --host ${home.host.name} | shoal volume restore ${fresh}`,
  );
});
