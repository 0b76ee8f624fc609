/** A volume that cannot be saved costs neither the others their backup, nor itself its last one (rule G2). */
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, it } from 'vitest';
import { DAY_MS, repeatedPartialBackups } from '../../../agent/data/backups/displaced.ts';
import type { ResticSnapshot } from '../../../agent/data/backups/layout.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { backupPlans } from '../../../protocol/views/backups/plans.ts';
import { backupStatus } from '../../../protocol/views/backups/status.ts';
import { boot } from '../../../sim/machine/host.ts';
import { from, type Mesh, newMesh, service, successorOf } from './crm.ts';
import { type Container, endContainer, folderOf, runningOn } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { enter } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';

fakeMachine();

const HOSTS = { s_a: 'h2', s_b: 'h1', s_c: 'h2' };
const VOLUMES = Object.keys(HOSTS);
const folder = (mesh: Mesh, volume: string): string => folderOf(mesh.homeOf(volume).docker, volume);
const second = ({ bed }: Mesh) => bed.machines.get('h2')!;

function write(mesh: Mesh, text: string): void {
  for (const volume of VOLUMES) writeFiles(folder(mesh, volume), { text });
}

async function backedUp(settings = {}): Promise<Mesh> {
  const mesh = await newMesh(3);
  await mesh.order('POST /backups', { repository: from, beforeRelease: true, ...settings });
  const services = Object.entries(HOSTS).map(([name, host]) =>
    service(name, 'v1', [name], { Placement: { Constraints: [`node.hostname==${host}`] } }),
  );
  await mesh.deploy('s', services);
  write(mesh, 'old');
  await mesh.backUp(MESH_BACKUP_NAME);
  write(mesh, 'new');
  return mesh;
}

async function restoredElsewhere(mesh: Mesh) {
  const fresh = await successorOf(mesh, 3);
  const { notes } = await fresh.restore('s', { from });
  return { notes: notes.join(), texts: VOLUMES.map((volume) => readFiles(folder(fresh, volume))['text']) };
}

function loseHost(mesh: Mesh): Promise<unknown> {
  pullPlug(mesh.bed, second(mesh));
  return play(mesh.bed, 60_000);
}

function loseRepository(mesh: Mesh): void {
  second(mesh).docker.repository = { snapshots: null };
}

function loseAgentAtCopy({ bed }: Mesh): void {
  bed.onStep = (machine, name) =>
    machine.host.name === 'h2' && name.startsWith('pause') && pullPlug(bed, machine);
}

function crash(container: Container): void {
  endContainer(container);
  container.seen.exitCode = 1;
}

const loseVolume = (mesh: Mesh): void => rmSync(dirname(folder(mesh, 's_a')), { recursive: true });

it.each<[string, (mesh: Mesh) => unknown, string[]]>([
  ['a host is lost', loseHost, ['old', 'new', 'old']],
  ['a host dies during the backup', loseAgentAtCopy, ['old', 'new', 'old']],
  ['a host lacks the repository', loseRepository, ['old', 'new', 'old']],
  ['a volume is gone from its disk', loseVolume, ['old', 'new', 'new']],
])('the rest is saved if %s, and a restore says what is older', async (_, harm, texts) => {
  const mesh = await backedUp();
  await harm(mesh);
  await expect(mesh.backUp('s')).rejects.toThrow(/s_a .*the other volumes are saved/);
  const notes = expect.stringContaining('s_a: its latest backup is from');
  expect(await restoredElsewhere(mesh)).toEqual({ notes, texts });
  await expect(mesh.order('POST /backups/:name/before-release', {}, { name: 's' })).rejects.toThrow();
  expect(mesh.bed.repository.snapshots!.flatMap(({ tags }) => tags)).not.toContain('before-release');
});

it('a task that cannot run its `before` command keeps only its own volume from being saved', async () => {
  const mesh = await newMesh(1);
  const machine = mesh.bed.machines.get('h1')!;
  const settings = { to: from.to, schedule: '0 0 29 2 *', password: 'password', credentials: 'credentials' };
  for (const name of ['password', 'credentials'] as const)
    await mesh.order('POST /files', { kind: 'secret', name, content: btoa(from[name]), stack: null });
  const specOf = (name: string, before?: string) =>
    service(name, 'v1', [name], {}, { [BACKUP_LABEL]: JSON.stringify([{ ...settings, before }]) });
  await mesh.deploy('s', [specOf('s_a'), specOf('s_b'), specOf('s_c')]);
  write(mesh, 'old');
  await mesh.backUp('s');
  await mesh.deploy('s', [specOf('s_a', 'dump'), specOf('s_b'), specOf('s_c')]);
  write(mesh, 'new');
  mesh.bed.onStart = (_, container) => crash(container);
  const task = runningOn(machine.docker).find(({ labels }) => labels['run'] === 's_a v1')!;
  crash(task);
  enter(machine.life, () => machine.docker.report?.(task.seen.name));
  await play(mesh.bed, 10_000);
  await expect(mesh.backUp('s')).rejects.toThrow(/s_a .*is not running.*the other volumes are saved/);
  expect((await restoredElsewhere(mesh)).texts).toEqual(['old', 'new', 'new']);
});

const countTagged = ({ bed }: Mesh, tag: string): number =>
  bed.repository.snapshots!.filter(({ hostname, tags }) => hostname === 's' && tags.includes(tag)).length;

it('`keep` counts only whole backups, and a partial one goes with the whole one before it', async () => {
  const mesh = await backedUp({ schedule: '* * * * *', keep: { last: 2 } });
  write(mesh, 'old');
  loseRepository(mesh);
  await play(mesh.bed, 300_000);
  expect(countTagged(mesh, 'partial')).toBeGreaterThan(2);
  const tags = mesh.bed.repository.snapshots!.flatMap(({ tags }) => tags);
  expect(new Set(tags.filter((tag) => tag.startsWith('lacks='))).size).toBe(1);
  expect((await restoredElsewhere(mesh)).texts).toEqual(['old', 'old', 'old']);
  second(mesh).docker.repository = mesh.bed.repository;
  const isWholeAgain = () => countTagged(mesh, 'partial') === 0;
  await play(mesh.bed, 1_200_000, isWholeAgain);
  expect([countTagged(mesh, 'partial'), countTagged(mesh, 'manifest')]).toEqual([0, 2]);
});

it('a host of the previous release, which would store it as whole, finishes no partial backup', async () => {
  const mesh = await backedUp({ schedule: '* * * * *' });
  const first = mesh.bed.machines.get('h1')!;
  pullPlug(mesh.bed, first);
  first.host.isOlder = true;
  boot(first.host);
  await play(mesh.bed, 30_000);
  await loseHost(mesh);
  await play(mesh.bed, 120_000);
  const plan = backupPlans(mesh.state()).find(({ name }) => name === 's')!;
  expect(backupStatus(mesh.state(), plan).error).toContain('s_a');
  expect(countTagged(mesh, 'partial')).toBe(0);
});

it('of the partial backups that are over a day old and lack the same, the last of each day stays', () => {
  const partial = (hour: number, lacks = 'a', more = {}): ResticSnapshot => ({
    ...{ name: 's', kind: 'stack', mesh: 'm', paths: [], isManifest: true, isPartial: true },
    ...{ id: `${hour}`, at: (hour * DAY_MS) / 24, lacks, ...more },
  });
  const all = [
    partial(0, '', { isPartial: undefined, lacks: undefined }),
    ...[1, 2, 23, 24, 25].map((hour) => partial(hour)),
    partial(26, 'b'),
    partial(27, 'b', { supersedes: true }),
    ...[50, 51, 72].map((hour) => partial(hour, 'b')),
  ];
  expect(repeatedPartialBackups(all, 3 * DAY_MS)).toEqual(['1', '2', '24']);
});
