/** No choice of a copy leaves a task's volumes on two hosts, and `status` mends those that are (rule D32). */
import { expect, it } from 'vitest';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { listVolumes } from '../../../protocol/views/queries/volumes.ts';
import { commandOk } from '../../../sim/mesh/mesh.ts';
import { carryOut } from './ask.ts';
import { from, type Mesh, newMesh, service } from './crm.ts';
import { folderOf, runningOn } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Machine, play } from './mesh.ts';

fakeMachine();

const volume = 'git_data';
const homes = (mesh: Mesh) => listVolumes(mesh.state()).map(({ host }) => host);
const foldersOn = ({ docker }: Machine): string[] =>
  runningOn(docker).flatMap(({ seen }) =>
    [volume, ...(seen.unnamed ?? []).map((one) => one.volume)].map((name) => folderOf(docker, name)),
  );
const filesOn = (machine: Machine) => foldersOn(machine).map((folder) => readFiles(folder)['a']);

/** One task has a named volume, and the anonymous one of its image. */
async function gitea() {
  const mesh = await newMesh(2);
  const spec = service('git_web', 'v1', []);
  spec.TaskTemplate.ContainerSpec['Mounts'] = [
    { Type: 'volume', Source: volume, Target: '/var/lib/gitea' },
    { Type: 'volume', Target: '/etc/gitea' },
  ];
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('git', [spec]);
  const first = mesh.homeOf(volume);
  const second = [...mesh.bed.machines.values()].find((one) => one !== first)!;
  for (const folder of foldersOn(first)) writeFiles(folder, { a: 'first' });
  await play(mesh.bed, 5_000);
  const use = (to: Machine, force = false) =>
    mesh.order('POST /volumes/:volume/use', { host: to.host.name, force }, { volume });
  return { mesh, first, second, use };
}

async function withTwoCopies() {
  const scene = await gitea();
  await scene.mesh.order('POST /volumes/:volume/move', { to: scene.second.host.name }, { volume });
  for (const folder of foldersOn(scene.second)) writeFiles(folder, { a: 'second' });
  return scene;
}

async function followFix(mesh: Mesh, at: number): Promise<void> {
  await play(mesh.bed, 70_000);
  const problem = listProblems(mesh.state()).find(({ kind }) => kind === 'tasks-missing')!;
  expect(problem.cause).toMatch(/different hosts: git_data on h\d, \/etc\/gitea of git_web.1 on h\d/);
  const [, , verb, name, ...rest] = problem.fixes![at]!.command!.split(' ');
  const [host, params] = [rest.at(-1), { volume: name }];
  if (verb === 'move') await mesh.order('POST /volumes/:volume/move', { to: host }, params);
  else await mesh.order('POST /volumes/:volume/use', { host }, params);
}

it('`volume use` asks about the other volumes of the task, and takes them along', async () => {
  const { mesh, first, second, use } = await withTwoCopies();
  const body = { host: first.host.name };
  await expect(
    carryOut(mesh.bed, first, {
      route: 'POST /volumes/:volume/use',
      params: { volume },
      body,
      query: { confirm: '' },
    }),
  ).rejects.toThrow('/etc/gitea of git_web.1');
  expect(homes(mesh)).toEqual([second.host.name, second.host.name]);
  await use(first);
  expect(filesOn(first)).toEqual(['first', 'first']);
  await use(second);
  expect(filesOn(second)).toEqual(['second', 'second']);
});

it('it is refused if the host lacks one of them, and with --force a move brings that one', async () => {
  const { mesh, first, second, use } = await withTwoCopies();
  const anonymous = listVolumes(mesh.state()).find(({ unnamed }) => unnamed)!.name;
  await carryOut(mesh.bed, first, {
    route: 'DELETE /volumes/:volume',
    params: { volume: anonymous },
    query: { host: first.host.name },
  });
  await expect(use(first)).rejects.toThrow(`shoal volume move ${anonymous} --to ${first.host.name}`);
  expect(filesOn(second)).toEqual(['second', 'second']);
  await use(first, true);
  await followFix(mesh, 0);
  expect(filesOn(first)).toEqual(['first', 'second']);
});

it('--force switches only the named volume, so the others keep their newer data', async () => {
  const { mesh, first, use } = await withTwoCopies();
  expect(await use(first, true)).toMatchObject({
    notes: expect.arrayContaining([expect.stringContaining('also need /etc/gitea of git_web.1')]),
  });
  await followFix(mesh, 0);
  expect(filesOn(first)).toEqual(['first', 'second']);
});

it.each([0, 1])('fix %i for volumes that are apart lets the task run', async (at) => {
  const { mesh, first, second } = await withTwoCopies();
  const apart = { command: 'useVolume', volume, host: first.host.id, isThere: true, confirm: 'all' } as const;
  commandOk(mesh.bed.mesh, first.host, apart);
  await followFix(mesh, at);
  expect([...filesOn(first), ...filesOn(second)]).toHaveLength(2);
});

it("a move names the volumes behind a service's name, and behind the short name of an anonymous one", async () => {
  const { mesh, second } = await gitea();
  const anonymous = listVolumes(mesh.state()).find(({ unnamed }) => unnamed)!.name;
  const move = (volume: string) =>
    mesh.order('POST /volumes/:volume/move', { to: second.host.name }, { volume });
  await expect(move('git_web')).rejects.toThrow(new RegExp(`service.*(?=.*${anonymous}).*git_data`));
  await expect(move(anonymous.slice(0, 12))).rejects.toThrow(anonymous);
});
