/**
 * `shoal compose down` on two real agents: what goes, what stays, and what is refused beforehand. The last
 * test loses a host.
 */
import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { madeUpKey } from '../unit/made-up-key.ts';
import * as hosts from './hosts.ts';
import { type Surroundings, shoal } from './run.ts';
import { socketOfKey, usersFlags } from './user-socket.ts';

const { createHost, endAgent, endAll, inviteOf, on, startAgent, until, volumeFolder } = hosts;

let first: hosts.Host;
let second: hosts.Host;
let secondAgent: ChildProcess;

const service = (more: object = {}, host = 'first') => ({
  image: 'x',
  command: ['sleep', '1000'],
  stop_grace_period: '1s',
  deploy: { placement: { constraints: [`node.hostname==${host}`] } },
  ...more,
});

/**
 * Writes a project, and returns a function that runs a command in its folder and gives the exit code and all
 * output.
 */
function project(name: string, services: object, volumes: object = {}) {
  const cwd = join(first.dir, name);
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services, volumes }));
  return async (line: string, around: Surroundings = {}): Promise<string> => {
    const { code, out, err } = await shoal(line.split(' '), { socket: first.socket, cwd, ...around });
    return `exit ${code}: ${out}${err}`;
  };
}

async function running(stack: string): Promise<string[]> {
  const all: { name: string; stack: string; running: number }[] = JSON.parse(
    (await on(first, 'service', 'ls', '--json')).out,
  ).data;
  return all.filter((one) => one.stack === stack && one.running > 0).map(({ name }) => name);
}

const typing = (answer: string) => ({
  stdin: Object.assign(Readable.from([`${answer}\n`]), { isTTY: true }),
});
const has = (host: hosts.Host, volume: string): boolean => existsSync(volumeFolder(host, volume));
const DONE = /^exit 0/;

beforeAll(async () => {
  [first, second] = [await createHost('first'), await createHost('second')];
  await startAgent(first, ['--socket', first.socket, ...usersFlags(first.dir)]);
  secondAgent = await startAgent(second);
  await on(first, 'init');
  await on(second, 'join', await inviteOf(first));
  await until('the hosts meet', async () =>
    (await on(first, 'host', 'inspect', 'second')).out.includes('state: alive'),
  );
});

afterAll(endAll);

it('removes what is meant, leaves orphans and inactive profiles, and can be repeated', async () => {
  const ended = join(first.dir, 'ended');
  const slow = ['sh', '-c', `trap 'sleep 1; touch ${ended}; exit' TERM; while :; do sleep 0.1; done`];
  const services = {
    db: service({ command: slow, stop_grace_period: '30s' }),
    web: service({ depends_on: ['db'] }),
    cache: service(),
    mail: service({ profiles: ['mail'] }),
  };
  expect(await project('shop', { ...services, old: service() })('deploy --profile mail')).toMatch(DONE);
  const run = project('shop', services);
  expect(await run('compose down nope')).toMatch(/^exit 1.*no such service/s);
  expect(await run('compose down cache')).toMatch(/^exit 0: removed shop_cache\n/);

  const said = await run('compose down');
  expect(existsSync(ended)).toBe(true);
  expect(said).toMatch(/^exit 0: removed shop_db, shop_web\n/);
  expect(said).toContain('shop_mail stays as it is');
  expect(said).toMatch(/shop_old is no longer in the file.*--remove-orphans/);
  expect(await running('shop')).toEqual(['shop_mail', 'shop_old']);

  expect(await run('compose down --remove-orphans')).toMatch(/^exit 0: removed shop_old\n/);
  expect(await run('compose down mail')).toMatch(/^exit 0.*stored compose file of shop are gone/s);
  expect(await run('compose down')).toMatch(/^exit 0: no services to remove/);
});

it('deletes only its own volumes, after a confirmation, and also after an earlier down', async () => {
  mkdirSync(volumeFolder(first, 'theirs'), { recursive: true });
  const db = service({
    volumes: ['data:/data', 'theirs:/theirs', 'spool:/spool'],
  });
  const run = project(
    'blog',
    {
      db,
      web: service({
        volumes: ['files:/files'],
        deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } },
      }),
      mail: service({ profiles: ['mail'], volumes: ['spool:/spool'] }),
    },
    { data: {}, files: {}, spool: {}, theirs: { external: true } },
  );
  expect(await run('deploy --profile mail')).toMatch(DONE);
  expect(await run('compose down -v')).toMatch(/^exit 1.*blog_data \(on first\).*--yes/s);
  expect(await run('compose down -v', typing('n'))).toMatch(/^exit 1.*nothing was removed/s);
  expect(await running('blog')).toHaveLength(3);

  expect(await run('compose down -v web', typing('y'))).toMatch(/^exit 0.*deleted blog_files\.2 on/s);
  expect([first, second].some((host) => has(host, 'blog_files') || has(host, 'blog_files.2'))).toBe(false);
  expect(await run('compose down')).toMatch(DONE);
  expect(has(first, 'blog_data')).toBe(true);
  expect(await run('compose down -v --yes')).toMatch(/^exit 0.*kept blog_spool.*blog_mail/s);
  expect(['blog_data', 'blog_spool', 'theirs'].map((name) => has(first, name))).toEqual([false, true, true]);

  expect(await run('compose -p blog down')).toMatch(/^exit 0: removed blog_mail/);
  expect(await run('compose -p blog down -v --yes')).toMatch(/^exit 1.*add -f FILE/s);
  const json = await run('compose --profile mail down -v --yes --json');
  expect(JSON.parse(/\{.*/.exec(json)?.[0] ?? '').data.deleted).toEqual([
    { name: 'blog_spool', hosts: ['first'] },
  ]);
  expect(has(first, 'blog_spool')).toBe(false);
});

it('is refused while another stack uses a volume', async () => {
  const run = project('wiki', { db: service({ volumes: ['data:/data'] }) }, { data: {} });
  const reader = project(
    'reader',
    { app: service({ volumes: ['wiki_data:/data:ro'] }) },
    { wiki_data: { external: true } },
  );
  expect(await run('deploy')).toMatch(DONE);
  expect(await reader('deploy')).toMatch(DONE);
  expect(await run('compose down -v --yes')).toMatch(/^exit 1.*reader_app.*uses the volume wiki_data/s);
  expect(await running('wiki')).toEqual(['wiki_db']);
  expect(await reader('compose -p reader down -v')).toMatch(DONE);
  expect(await run('compose -p wiki down -v --yes')).toMatch(/^exit 0.*deleted wiki_data on first/s);
});

it('lets a deployer take down only what it can bring up again', async () => {
  const key = join(first.dir, 'key.pub');
  writeFileSync(key, madeUpKey(0));
  await on(first, 'user', 'add', 'ci', key, '--role', 'deploy', '--stack', 'pr-*');
  const ci = { socket: await socketOfKey(first.dir, madeUpKey(0)) };
  const write = (name: string) => project(name, { db: service({ volumes: ['data:/data'] }) }, { data: {} });

  const own = write('pr-1');
  expect(await own('deploy', ci)).toMatch(DONE);
  expect(await own('compose down -v --yes', ci)).toMatch(/^exit 1.*may not delete volumes.*shoal stop/s);
  expect(await own('compose down', ci)).toMatch(/^exit 0: removed pr-1_db/);
  expect(await own('deploy', ci)).toMatch(DONE);

  const admins = write('pr-2');
  expect(await admins('deploy')).toMatch(DONE);
  expect(await admins('compose down', ci)).toMatch(DONE);
  expect(await admins('deploy', ci)).toMatch(DONE);
  expect(await admins('stack revoke pr-2 --volume pr-2_data')).toMatch(DONE);
  const refused = await admins('compose down', ci);
  expect(refused).toMatch(/^exit 1.*could not undo.*the volume pr-2_data/s);
  expect(await running('pr-2')).toEqual(['pr-2_db']);
  expect(await admins(/`shoal (stop .*?)`/.exec(refused)?.[1] ?? '', ci)).toMatch(DONE);
  expect(await write('bank')('compose down', ci)).toMatch(/^exit 1.*may not use the stack bank/s);
});

async function withStandby(name: string) {
  const data = { 'x-shoal': { copies: 1, every: '1h' } };
  const run = project(name, { db: service({ volumes: ['data:/data'], deploy: {} }) }, { data });
  mkdirSync(volumeFolder(first, `${name}_data`), { recursive: true });
  writeFileSync(join(volumeFolder(first, `${name}_data`), 'rows'), 'one');
  expect(await run('deploy')).toMatch(DONE);
  await until('the standby exists', async () => {
    const { standby } = JSON.parse((await on(first, 'volume', 'inspect', `${name}_data`, '--json')).out).data;
    return standby.copies.some(({ stage }: { stage: string }) => stage !== 'first');
  });
  return run;
}

it('deletes standbys with their volume', async () => {
  const run = await withStandby('kept');
  expect(await run('compose down -v --yes')).toMatch(/^exit 0.*deleted kept_data on first, second/s);
  expect(await run('volume ls')).not.toContain('kept_data');
});

it('changes nothing while the holder of a volume or of a standby does not answer', async () => {
  const copied = await withStandby('copied');
  const services = { db: service({ volumes: ['data:/data'] }, 'second'), web: service() };
  const run = project('lost', services, { data: {} });
  expect(await run('deploy')).toMatch(DONE);
  await endAgent(secondAgent, 'SIGKILL');

  expect(await run('compose down -v --yes')).toMatch(
    /^exit 1.*second, which has lost_data, does not answer/s,
  );
  expect(await copied('compose down -v --yes')).toMatch(
    /^exit 1.*second, which has a standby of copied_data/s,
  );
  expect(await running('lost')).toContain('lost_web');
  expect(await running('copied')).toEqual(['copied_db']);
  expect(await run('compose down')).toMatch(/^exit 0.*on second they may keep running/s);

  expect(await run('host rm second --force')).toMatch(DONE);
  expect(await run('volume forget lost_data --host second')).toMatch(DONE);
  expect(await run('compose down -v --yes')).toMatch(DONE);
  expect(await copied('compose down -v --yes')).toMatch(/^exit 0.*deleted copied_data on first/s);
});
