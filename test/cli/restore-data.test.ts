/**
 * Restores of services with data, against real agents: tasks wait for lost volumes, and never go back to an
 * older copy (rule D22).
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { TaskInfo, VolumeInfo } from '../../protocol/base/contract/api.ts';
import {
  createHost,
  endAll,
  type Host,
  inviteOf,
  on,
  startAgent,
  twoHosts,
  until,
  volumeFolder,
} from './hosts.ts';
import { shoal } from './run.ts';

/** Each start notes whether it has found the file of an earlier one. */
const NOTE_START =
  'cd $$MOUNT_DATA; if [ -e starts ]; then echo filled; else echo empty; fi > next; cat next >> starts; exec sleep 999';
const writer = (volume: string, more = {}) => ({
  ...{ image: 'x', command: ['sh', '-c', NOTE_START], stop_grace_period: '1s', volumes: [`${volume}:/data`] },
  ...more,
});
const onHost = (name: string) => ({ deploy: { placement: { constraints: [`node.hostname == ${name}`] } } });

let first: Host;
let second: Host;
let fresh: Host;
let other: Host;
let file: string;
let folder: string;
const tars = new Map<string, string>();

const data = async <T>(host: Host, ...args: string[]): Promise<T> =>
  JSON.parse((await on(host, ...args, '--json')).out).data;
const tasksOf = (host: Host, service: string) => data<TaskInfo[]>(host, 'ps', service);
const homeOf = async (host: Host, volume: string) =>
  (await data<VolumeInfo>(host, 'volume', 'inspect', volume)).host;

async function deploy(host: Host, stack: string, compose: object, ...flags: string[]): Promise<void> {
  const path = join(first.dir, `${stack}.yml`);
  writeFileSync(path, JSON.stringify(compose));
  const ran = await on(host, 'deploy', '-f', path, stack, ...flags);
  expect(ran.code, ran.out + ran.err).toBe(0);
}

async function restore(host: Host, ...args: string[]) {
  const { code, out } = await on(host, 'restore', '--json', ...args);
  const rows: { name: string; action: string; waits: string | null }[] = JSON.parse(out).data;
  const words = rows.map(({ name, action, waits }) => [name, waits ? `${action}, waits` : action]);
  return { code, ...Object.fromEntries(words) };
}

async function putBack(volume: string, ...flags: string[]): Promise<void> {
  const stdin = Readable.from([Buffer.from(tars.get(volume)!)]);
  const ran = await shoal(['volume', 'restore', volume, ...flags], { socket: fresh.socket, stdin });
  expect(ran.code, ran.out + ran.err).toBe(0);
}

async function untilStarts(path: string, ...starts: string[]): Promise<void> {
  const read = (): string[] => readFileSync(join(path, 'starts'), 'utf8').split('\n').slice(0, -1);
  await until(`${starts.length} starts in ${path}`, async () => read().length >= starts.length);
  expect(read()).toEqual(starts);
}

beforeAll(async () => {
  [first, second] = await twoHosts();
  // One new host has the name of a lost one, the other one has not.
  [fresh, other] = [await createHost('fresh'), await createHost('other')];
  await startAgent({ ...fresh, name: 'first' });
  await startAgent(other);
  await on(fresh, 'init');
  await on(other, 'join', await inviteOf(fresh));
  [file, folder] = [join(first.dir, 'mesh.json'), join(first.dir, 'uploads')];
  writeFileSync(join(first.dir, 'password'), 'hush');
  await on(first, 'host', 'label', 'second', 'disk=ssd');
  await deploy(first, 'k', {
    services: {
      db: writer('data', { secrets: ['password'], ...onHost('second') }),
      shards: writer('shard', { deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } } }),
      files: writer('./uploads'),
      early: writer('early', onHost('first')),
      each: writer('each', { deploy: { mode: 'global' } }),
    },
    volumes: { data: {}, shard: {}, early: {}, each: {} },
    secrets: { password: { file: './password' } },
  });
  // A task counts as running before its script has noted the start.
  const shardHost = (await homeOf(first, 'k_shard')) === 'first' ? first : second;
  await untilStarts(volumeFolder(shardHost, 'k_shard'), 'empty');
  await untilStarts(volumeFolder(second, 'k_data'), 'empty');
  for (const volume of ['k_early', 'k_each']) await untilStarts(volumeFolder(first, volume), 'empty');
  await untilStarts(folder, 'empty');
  expect(await on(first, 'backup', '--keys', file)).toMatchObject({ code: 0 });
  for (const volume of ['k_data', 'k_shard', 'k_early', folder])
    tars.set(volume, (await on(first, 'volume', 'backup', volume)).out);
  tars.set('k_each', (await on(first, 'volume', 'backup', 'k_each', '--host', 'first')).out);
  await on(first, 'rm', '--stack', 'k');
  // A new checkout has the folder, but none of its files.
  rmSync(folder, { recursive: true });
  mkdirSync(folder);
  writeFileSync(join(folder, '.gitkeep'), '');
});

afterAll(endAll);

it('a wrong --host is refused before anything changes', async () => {
  for (const [pair, said] of [
    ['second', 'use OLD=NEW'],
    ['third=other', 'the backup has no host third, only first, second'],
    ['second=nobody', 'the mesh has no host nobody'],
  ] as const)
    expect(await on(fresh, 'restore', '--host', pair, file)).toMatchObject({
      code: 2,
      err: expect.stringContaining(said),
    });
  expect(await restore(fresh, file, '--dry-run')).toMatchObject({
    code: 1,
    k_data: 'impossible',
    second: 'impossible',
  });
  expect(await data(fresh, 'volume', 'ls')).toEqual([]);
});

it('in a new mesh tasks wait for their files, whether these come before the restore or after it', async () => {
  const args = [file, '--host', 'second=other'];
  await putBack('k_early');
  const lost = {
    k_data: 'impossible',
    k_shard: 'impossible',
    'k_shard.2': 'impossible',
    [folder]: 'impossible',
  };
  const waiting = (action: string) =>
    Object.fromEntries(['k_db', 'k_shards', 'k_files'].map((name) => [name, `${action}, waits`]));
  expect(await restore(fresh, ...args)).toMatchObject({
    code: 1,
    ...lost,
    ...waiting('create'),
    other: 'update',
  });
  await untilStarts(volumeFolder(fresh, 'k_early'), 'empty', 'filled');
  expect(await restore(fresh, ...args)).toMatchObject({
    code: 1,
    ...lost,
    ...waiting('same'),
    k_password: 'same',
  });
  for (const service of ['k_db', 'k_shards', 'k_files', 'k_each'])
    for (const { state, message } of await tasksOf(fresh, service))
      expect(`${state}: ${message}`).toMatch(/^pending: waiting for its data: \S+ is lost$/);
  expect((await on(fresh, 'why', 'k_db')).out).toMatch(/^fix: +if you have your own backup of k_data/m);
  expect((await on(fresh, 'volume', 'ls')).out).toMatch(/k_data .*lost/);
  // A backup of this moment must not forget what is lost.
  const { volumes } = JSON.parse((await on(fresh, 'backup', '-')).out).backup;
  expect(volumes).toContainEqual(expect.objectContaining({ name: 'k_data', isLost: true }));

  // Without --host the files go to a host that the task's constraint allows.
  for (const volume of ['k_data', 'k_shard', folder]) await putBack(volume);
  await untilStarts(volumeFolder(other, 'k_data'), 'empty', 'filled');
  await untilStarts(folder, 'empty', 'filled');
  const hostWith = async (volume: string) => ((await homeOf(fresh, volume)) === 'other' ? other : fresh);
  await untilStarts(volumeFolder(await hostWith('k_shard'), 'k_shard'), 'empty', 'filled');
  expect((await tasksOf(fresh, 'k_shards')).find(({ slot }) => slot === '2')?.state).toBe('pending');

  await putBack('k_each', '--host', 'other');
  expect(existsSync(volumeFolder(fresh, 'k_each'))).toBe(false);
  for (const volume of ['k_shard.2', 'k_each'])
    expect(await on(fresh, 'volume', 'forget', volume)).toMatchObject({ code: 0 });
  const { code, ...again } = await restore(fresh, ...args, '--overwrite');
  expect([code, ...new Set(Object.values(again))]).toEqual([0, 'same']);
  await untilStarts(volumeFolder(await hostWith('k_shard.2'), 'k_shard.2'), 'empty');
  await untilStarts(volumeFolder(other, 'k_each'), 'empty', 'filled');
  await untilStarts(volumeFolder(fresh, 'k_each'), 'empty');
  expect((await on(fresh, 'host', 'inspect', 'other')).out).toContain('disk: ssd');
});

it('--overwrite leaves a volume where a move or `volume use` has put it', async () => {
  await deploy(first, 'o', { services: { db: writer('data') }, volumes: { data: {} } });
  const to = (await homeOf(first, 'o_data')) === 'first' ? second : first;
  await untilStarts(volumeFolder(to === first ? second : first, 'o_data'), 'empty');
  const before = join(first.dir, 'before.json');
  await on(first, 'backup', before);
  expect(await on(first, 'volume', 'move', 'o_data', '--to', to.name)).toMatchObject({ code: 0 });
  await untilStarts(volumeFolder(to, 'o_data'), 'empty', 'filled');
  await on(first, 'scale', 'o_db=0');
  const { code, out } = await on(first, 'restore', '--overwrite', before);
  expect(code).toBe(0);
  expect(out).toMatch(new RegExp(`o_data +kept: .* its data is on ${to.name} now`));
  await untilStarts(volumeFolder(to, 'o_data'), 'empty', 'filled', 'filled');
});

it('a service that has left its file does not come back as a partner of its successor', async () => {
  await deploy(first, 'r', { services: { old: writer('data') }, volumes: { data: {} } });
  await deploy(first, 'r', { services: { renamed: writer('data') }, volumes: { data: {} } }, '-d');
  const saved = join(first.dir, 'renamed.json');
  await on(first, 'backup', saved);
  await on(fresh, 'restore', '--force', saved);
  const { services } = JSON.parse((await on(fresh, 'backup', '-')).out).backup;
  expect(services).toContainEqual(expect.objectContaining({ name: 'r_renamed', succeeds: ['r_old'] }));
});
