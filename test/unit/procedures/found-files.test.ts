/** A restore never silently prefers files that it finds to the backup (rule G7). */
import { describe, expect, it } from 'vitest';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { formatUtc } from '../../../protocol/base/words/volume-info.ts';
import { TRUE_WALL_MS } from '../../../sim/machine/clocks.ts';
import { from, type Mesh, missingIn, newMesh, service, successorOf } from './crm.ts';
import { folderOf, runningOn } from './fakes/engine.ts';
import { fakeFileTimes, writeDatedFiles } from './fakes/file-times.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';
import { commandsIn, orderOf } from './paste.ts';

fakeMachine();
fakeFileTimes();

const [SAVED, FOUND] = [{ a: 'saved' }, { stray: 'found' }];

async function savedMesh(hosts: number, volumes: string[]): Promise<Mesh> {
  const mesh = await newMesh(hosts);
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', [service('crm_db', 'v1', volumes)]);
  for (const volume of volumes) writeFiles(folderOf(mesh.homeOf(volume).docker, volume), SAVED);
  await mesh.backUp(MESH_BACKUP_NAME);
  return mesh;
}

async function successorWith(files: Record<string, string>, volumes: string[]) {
  const fresh = await successorOf(await savedMesh(1, volumes), 1);
  const { world } = fresh.bed.mesh;
  const { docker } = fresh.bed.machines.get('h1')!;
  for (const volume of volumes) writeDatedFiles(world, folderOf(docker, volume), files);
  return { fresh, changedAt: TRUE_WALL_MS + world.now };
}

function filesInUse({ bed }: Mesh, volume: string) {
  const machine = [...bed.machines.values()].find(({ docker }) => runningOn(docker).length > 0);
  return machine && readFiles(folderOf(machine.docker, volume));
}

function paste(mesh: Mesh, command: string) {
  const { route, body, params } = orderOf(command);
  return mesh.order(route, body, params);
}

const RESTORES = {
  stack: (mesh: Mesh) => mesh.restore('crm', { from, resume: true }),
  mesh: (mesh: Mesh) => mesh.restoreAll(),
};
const refusalOf = (restore: Promise<unknown>): Promise<string> => restore.then(() => 'not refused', String);

describe.each(['crm_db', '/project/data'])('%s', (volume) => {
  it.each([
    ['stack', 0, FOUND],
    ['stack', 1, SAVED],
    ['mesh', 0, FOUND],
    ['mesh', 1, SAVED],
  ] as const)('the restore of a %s refuses unknown files, and way %i leads on', async (kind, way, files) => {
    const { fresh, changedAt } = await successorWith(FOUND, [volume]);
    const refusal = await refusalOf(RESTORES[kind](fresh));
    expect(refusal).toContain(`last changed at ${formatUtc(changedAt)}`);
    expect(refusal).toMatch(/the backup is from 2026-\S+ \S+ UTC/);
    expect(commandsIn(refusal)[1]).toContain('--at latest');
    expect(fresh.running()).toEqual([]);
    await paste(fresh, commandsIn(refusal)[way]!);
    expect(missingIn(await RESTORES[kind](fresh))).toEqual([]);
    expect(filesInUse(fresh, volume)).toEqual(files);
  });

  it.each([0, 1])(
    'after a move and the loss of the new host, way %i brings the service back',
    async (way) => {
      const mesh = await savedMesh(2, [volume]);
      const old = mesh.homeOf(volume);
      const next = [...mesh.bed.machines.values()].find((one) => one !== old)!;
      await mesh.order('POST /volumes/:volume/move', { to: next.host.name }, { volume });
      writeFiles(folderOf(next.docker, volume), { b: 'later' });
      await mesh.backUp('crm');
      pullPlug(mesh.bed, next);
      await play(mesh.bed, 30_000);
      const refusal = await refusalOf(mesh.restore('crm', { resume: true }));
      await paste(mesh, commandsIn(refusal)[way]!);
      expect(filesInUse(mesh, volume)).toEqual([SAVED, { ...SAVED, b: 'later' }][way]);
    },
  );
});

it('unknown files are refused although another stack mounts a folder above them', async () => {
  const { fresh } = await successorWith(FOUND, ['/project/data']);
  await fresh.deploy('tools', [service('tools_browser', 'v1', ['/project'])]);
  expect(await refusalOf(RESTORES.stack(fresh))).toContain('/project/data has files on h1');
});

it('one refusal names all volumes with unknown files', async () => {
  const { fresh } = await successorWith(FOUND, ['crm_db', '/project/data']);
  expect(commandsIn(await refusalOf(RESTORES.stack(fresh)))).toHaveLength(4);
});

it.each([
  [{ keepData: true, resume: true }, FOUND],
  [{ overwrite: true }, SAVED],
])('%o decides about unknown files', async (flags, files) => {
  const { fresh } = await successorWith(FOUND, ['/project/data']);
  await fresh.restore('crm', { from, ...flags });
  expect(filesInUse(fresh, '/project/data')).toEqual(files);
});

it('the placeholder of a checkout stops no restore', async () => {
  const { fresh } = await successorWith({ '.gitkeep': '' }, ['/project/data']);
  await RESTORES.mesh(fresh);
  expect(filesInUse(fresh, '/project/data')).toMatchObject(SAVED);
});
