/**
 * Backup and restore against real agents with the process engine: into a live mesh, and when all hosts are
 * lost.
 */
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { SwarmNode } from '../../protocol/views/swarm/nodes.ts';
import { send } from '../hosts/swarm/send.ts';
import { createHost, deploy, endAgent, endAll, type Host, inviteOf, on, startAgent, until } from './hosts.ts';

const SLEEP = 'while :; do sleep 1; done';

let first: Host;
let second: Host;
let file: string;
let endMesh: () => Promise<void>;
/** Kills the second host's agent and deletes its disk. Returns the function that starts the agent again. */
let loseSecond: () => Promise<() => Promise<void>>;

const specOf = async (host: Host, service: string): Promise<ServiceSpec> =>
  (await createClient(host.socket).call('GET /services/:service', { params: { service } })).data.spec;

const results = async (host: Host, ...args: string[]): Promise<string[]> => {
  const { code, out, err } = await on(host, 'restore', '--json', ...args);
  const { data }: { data: { name: string; action: string }[] } = JSON.parse(out);
  expect({ code, err }).toEqual({
    code: data.some(({ action }) => action === 'impossible') ? 1 : 0,
    err: '',
  });
  return data.map(({ name, action }) => `${name}: ${action}`);
};

/** Makes a mesh of one host. */
const alone = async (name: string): Promise<Host> => {
  const host = await createHost(name);
  await startAgent(host);
  expect(await on(host, 'init')).toMatchObject({ code: 0 });
  return host;
};

beforeAll(async () => {
  [first, second] = [await createHost('first'), await createHost('second')];
  const agents = [await startAgent(first), await startAgent(second)];
  loseSecond = async () => {
    await endAgent(agents.pop()!, 'SIGKILL');
    rmSync(join(second.dir, 'data'), { recursive: true });
    return async () => void agents.push(await startAgent(second));
  };
  endMesh = async () => {
    for (const agent of agents) await endAgent(agent, 'SIGKILL');
  };
  expect(await on(first, 'init')).toMatchObject({ code: 0 });
  expect(await on(second, 'join', await inviteOf(first))).toMatchObject({ code: 0 });
  for (const name of ['api', 'web'])
    expect(await deploy(first, name, 'replicated', SLEEP)).toMatchObject({ code: 0 });
  expect(await on(first, 'host', 'label', 'first', 'disk=ssd')).toMatchObject({ code: 0 });
  await until('the second host hears of it', async () => {
    return (await on(second, 'host', 'inspect', 'first')).out.includes('ssd');
  });
  expect(await on(second, 'host', 'drain', 'second')).toMatchObject({ code: 0 });
  file = join(first.dir, 'mesh.json');
  const made = await on(second, 'backup', file);
  expect(made).toMatchObject({ code: 0 });
  expect(made.out).toMatch(/mesh\.json: 2 services, settings of 2 hosts, \d+ rows, /);
});

afterAll(endAll);

describe('a backup', () => {
  it('can be read only by its owner, and has private keys only with --keys', async () => {
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(readFileSync(file, 'utf8')).not.toContain('signing');
    const { code, err } = await on(first, 'backup', '--keys', `${file}.keys`);
    expect(code).toBe(0);
    expect(err).toContain('the file contains the private keys of first');
    expect(err).not.toContain('root key');
    expect(statSync(`${file}.keys`).mode & 0o777).toBe(0o600);
    const { backup } = JSON.parse(readFileSync(`${file}.keys`, 'utf8'));
    expect(backup.keys.identity).toBe(readFileSync(join(first.dir, 'data', 'identity.json'), 'utf8'));
    expect(backup.keys.root).toBeNull();
  });

  it.each([['run'], ['run', 'shop'], ['ls']])(
    'takes `%s` for a word of `shoal backups`',
    async (...words) => {
      const { code, err } = await on(first, 'backup', ...words);
      expect(code).toBe(2);
      expect(err).toContain(`did you mean \`shoal backups ${words[0]}\`?`);
    },
  );

  it('can go to standard output', async () => {
    expect(JSON.parse((await on(first, 'backup', '-')).out).format).toBe('shoal backup');
  });
});

it('a host that lost its disk keeps its identity with the keys of its backup', async () => {
  const { identity } = JSON.parse((await on(second, 'backup', '--keys', '-')).out).backup.keys;
  const before = (await createClient(second.socket).call('GET /ping', {})).data;
  const start = await loseSecond();
  mkdirSync(join(second.dir, 'data'));
  writeFileSync(join(second.dir, 'data', 'identity.json'), identity, { mode: 0o600 });
  await start();
  await until('it holds everything again', async () => {
    return (await on(second, 'services')).out.includes('test_web');
  });
  expect((await createClient(second.socket).call('GET /ping', {})).data).toMatchObject({ id: before.id });
  await until('the other one hears it', async () => {
    return (await on(first, 'host', 'inspect', 'second')).out.includes('state: alive');
  });
  await until('it takes commands again', async () => {
    return (await on(second, 'scale', '-d', 'test_web=1')).code === 0;
  });
});

describe('a restore', () => {
  it('brings back missing services, and undoes later changes only with --overwrite', async () => {
    const before = await specOf(first, 'test_web');
    expect(await results(first, file, '--dry-run')).toEqual([
      'test_api: same',
      'test_web: same',
      'first: same',
      'second: same',
    ]);
    expect(await on(first, 'rm', 'test_web')).toMatchObject({ code: 0 });
    expect(await on(first, 'scale', '-d', 'test_api=2')).toMatchObject({ code: 0 });
    expect(await on(first, 'host', 'activate', 'second')).toMatchObject({ code: 0 });

    const shown = await on(first, 'restore', '--dry-run', file);
    expect(shown).toMatchObject({ code: 0 });
    expect(shown.out).toMatch(/test_web +would be created/);
    expect(shown.out).toMatch(/test_api +kept: changed since the backup +Mode/);
    expect((await on(first, 'services', '--json')).out).not.toContain('test_web');

    const wanted = ['test_api: newer', 'test_web: create', 'first: same', 'second: newer'];
    expect(await results(first, file)).toEqual(wanted);
    expect(await specOf(first, 'test_web')).toEqual(before);
    expect((await specOf(first, 'test_api')).Mode?.Replicated?.Replicas).toBe(2);

    await results(first, file, '--overwrite');
    expect((await specOf(first, 'test_api')).Mode?.Replicated?.Replicas).toBe(1);
    expect((await on(first, 'host', 'inspect', 'second')).out).toContain('availability: drain');
    expect(await results(first, file)).toEqual([
      'test_api: same',
      'test_web: same',
      'first: same',
      'second: same',
    ]);
    await until('what came back runs', async () =>
      (await on(first, 'ps', 'test_web')).out.includes('running'),
    );
  });

  it('needs --force in another mesh that has services of its own', async () => {
    const other = await alone('other');
    expect(await deploy(other, 'mail', 'replicated', SLEEP)).toMatchObject({ code: 0 });
    const refused = await on(other, 'restore', file);
    expect(refused).toMatchObject({ code: 1, out: '' });
    expect(refused.err).toMatch(
      /^shoal: the backup is from mesh \w+, but this host belongs to \w+, which has services/,
    );
    expect(await results(other, '--force', file)).toContain('test_web: create');
  });

  it("brings back what Docker's clients have made: networks, labels of files, and a pause", async () => {
    const [old, fresh] = [await alone('docker'), await createHost('docker-fresh')];
    await startAgent({ ...fresh, name: 'docker' });
    expect(await on(fresh, 'init')).toMatchObject({ code: 0 });
    const get = async <T>({ socket }: Host, path: string) => (await send<T>(socket, `GET ${path}`)).body;
    const Labels = { team: 'a' };
    const { Version, Spec } = await get<SwarmNode>(old, '/nodes/docker');
    await send(old.socket, `POST /nodes/docker/update?version=${Version.Index}`, {
      ...Spec,
      Availability: 'pause',
    });
    await send(old.socket, 'POST /networks/create', {
      Name: 'front',
      Driver: 'overlay',
      Internal: true,
      Labels,
    });
    await send(old.socket, 'POST /configs/create', { Name: 'page', Data: 'aGk=', Labels });
    await send(old.socket, 'POST /secrets/create', { Name: 'token', Data: 'aGk=', Labels });
    const saved = join(old.dir, 'mesh.json');
    expect(await on(old, 'backup', saved)).toMatchObject({ code: 0 });

    expect(await results(fresh, saved)).toEqual([
      'page: create',
      'token: impossible',
      'front: create',
      'docker: update',
    ]);
    await send(fresh.socket, 'POST /secrets/create', { Name: 'token', Data: 'aGk=' });
    expect(await results(fresh, saved)).toEqual([
      'page: same',
      'token: update',
      'front: same',
      'docker: same',
    ]);
    expect(await get(fresh, '/nodes/docker')).toMatchObject({ Spec: { Availability: 'pause' } });
    expect(await get(fresh, '/networks/front')).toMatchObject({ Internal: true, Labels });
    expect(await get(fresh, '/configs/page')).toMatchObject({ Spec: { Data: 'aGk=', Labels } });
    expect(await get(fresh, '/secrets/token')).toMatchObject({ Spec: { Labels } });
  });

  it('brings back everything after the loss of all hosts, and ends with 1 until then', async () => {
    const before = await specOf(first, 'test_web');
    await endMesh();
    const [fresh, other] = [await createHost('fresh'), await createHost('other-fresh')];
    // Give the new hosts the names of the lost ones, by which they get their settings.
    await startAgent({ ...fresh, name: 'first' });
    await startAgent({ ...other, name: 'second' });
    expect(await on(fresh, 'init')).toMatchObject({ code: 0 });
    const early = await on(fresh, 'restore', file);
    expect(early).toMatchObject({ code: 0 });
    expect(early.out).toMatch(/host +first +restored +label disk/);
    expect(await on(other, 'join', await inviteOf(fresh))).toMatchObject({ code: 0 });
    const again = await on(fresh, 'restore', file);
    expect(again).toMatchObject({ code: 0 });
    expect((await on(fresh, 'host', 'inspect', 'second')).out).toContain('availability: active');
    expect(await specOf(fresh, 'test_web')).toEqual(before);
    expect((await on(fresh, 'host', 'inspect', 'first')).out).toContain('disk: ssd');
    await until('both services run', async () => (await on(fresh, 'ps')).out.split('running').length === 3);
  });
});
