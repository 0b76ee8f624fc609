/**
 * `shoal compose run` with two real agents: the command comes from the file, and no running service changes.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ServiceInfo } from '../../protocol/base/contract/api.ts';
import { endAll, type Host, on, twoHosts } from './hosts.ts';
import { ignoringWaits, shoal } from './run.ts';

const FILE = `services:
  db:
    image: x
    command: [sh, -c, 'exec sleep 1000']
    environment: {RELEASE: $RELEASE}
    deploy: {update_config: {monitor: 1ms}}
  web:
    image: x
    command: [sh, -c, 'exec sleep 1000']
    environment: {RELEASE: $RELEASE}
    volumes: ['data:/data']
    depends_on: [db]
    deploy: {update_config: {monitor: 1ms}}
  seed:
    image: x
    command: [echo, seeded]
    profiles: [tools]
  lost:
    image: x
    volumes: ['nowhere:/data']
    depends_on: [db]
    profiles: [tools]
volumes: {data: {}, nowhere: {external: true}}
`;

let first: Host;
let cwd: string;

beforeAll(async () => {
  [first] = await twoHosts();
  cwd = join(first.dir, 'shop');
  mkdirSync(cwd);
  writeFileSync(join(cwd, 'compose.yaml'), FILE);
});
afterAll(endAll);

function run(args: string[], { release = '1', input = '' } = {}) {
  const stdin = Readable.from([Buffer.from(input)], { objectMode: false });
  return shoal(['compose', 'run', ...args], { socket: first.socket, cwd, env: { RELEASE: release }, stdin });
}
const script = (text: string): string[] => ['web', 'sh', '-c', text];
const answer = async (...args: string[]) => JSON.parse((await on(first, ...args, '--json')).out).data;
const services = async (): Promise<string[]> =>
  (await answer('services')).map(({ name, running }: ServiceInfo) => `${name} ${running}`);

it('runs the own command of a service with an inactive profile, and leaves nothing', async () => {
  const ran = await run(['--rm', 'seed']);
  expect(ignoringWaits(ran)).toEqual({ code: 0, out: 'seeded\n', err: 'project shop through first: seed\n' });
  expect(await services()).toEqual([]);
});

it('starts no dependency for a command that is refused', async () => {
  expect(await run(['lost'])).toMatchObject({ code: 1, err: expect.stringContaining('external volume') });
  expect(await run(['wbe'])).toMatchObject({ code: 1, err: expect.stringContaining('no such service') });
  expect(await run(['-d', 'web'])).toMatchObject({ code: 2, err: expect.stringContaining('use a job') });
  expect(await services()).toEqual([]);
});

it('passes input and the exit code, and starts nothing else with --no-deps', async () => {
  const ran = await run(['--no-deps', ...script('tee $MOUNT_DATA/rows; exit 7')], { input: 'one row' });
  expect(ran).toMatchObject({ code: 7, out: 'one row' });
  expect(await services()).toEqual([]);
});

it('deploys a missing dependency, and prints only the output of the command', async () => {
  expect(await run(script('cat $MOUNT_DATA/rows'))).toMatchObject({ code: 0, out: 'one row' });
  expect(await services()).toEqual(['shop_db 1']);
});

it('a later deploy finds the data', async () => {
  const around = { socket: first.socket, cwd, env: { RELEASE: '1' } };
  expect(await shoal(['deploy', '--monitor', '0'], around)).toMatchObject({ code: 0 });
  expect((await on(first, 'exec', 'shop_web', 'sh', '-c', 'cat $MOUNT_DATA/rows')).out).toBe('one row');
});

it('runs the new release beside the old one, and makes no step in the history', async () => {
  const stack = async () => [await answer('ps'), await answer('history', 'shop')];
  const before = await stack();
  const ran = await run(['-e', 'MORE=x', ...script('echo $RELEASE $MORE')], { release: '2' });
  expect(ran).toMatchObject({ code: 0, out: '2 x\n' });
  expect(await stack()).toEqual(before);
});

it('starts a stopped dependency in the version that it had', async () => {
  expect(await on(first, 'stop', 'shop')).toMatchObject({ code: 0 });
  expect(await run(script('echo $RELEASE'), { release: '2' })).toMatchObject({ code: 0, out: '2\n' });
  expect(await services()).toEqual(['shop_db 1', 'shop_web 0']);
  expect((await on(first, 'exec', 'shop_db', 'sh', '-c', 'echo $RELEASE')).out).toBe('1\n');
});

it('--env-from-file wins over the service, and -e over both', async () => {
  writeFileSync(join(cwd, 'run.env'), 'RELEASE=file\nA="a b"\nB=file\n');
  const flags = ['--no-deps', '-e', 'B=flag', '--env-from-file'];
  const command = ['db', 'sh', '-c', 'echo $RELEASE $A $B'];
  expect(await run([...flags, 'run.env', ...command])).toMatchObject({ code: 0, out: 'file a b flag\n' });
  const refused = await run([...flags, 'absent.env', ...command]);
  expect(refused).toMatchObject({
    code: 1,
    err: expect.stringMatching(/^.*--env-from-file: absent\.env.*\n$/),
  });
});
