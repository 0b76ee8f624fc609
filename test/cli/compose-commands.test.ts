/**
 * The subcommands of `shoal compose` that act on deployed services, on a real agent with two stacks of the
 * same file.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { createHost, endAll, type Host, on, startAgent, until } from './hosts.ts';
import { shoal } from './run.ts';

let host: Host;
let cwd: string;

const compose = (line: string, input = '') =>
  shoal(['compose', ...line.split(' ')], { socket: host.socket, cwd, stdin: Readable.from([input]) });
const linesOf = async (line: string): Promise<string[]> =>
  (await compose(line)).out.split('\n').filter(Boolean);
const restarted = async (line: string) => (await compose(line)).out.match(/(?<=^restarted )\S+/gm);

beforeAll(async () => {
  host = await createHost('h1');
  await startAgent(host);
  await on(host, 'init');
  cwd = join(host.dir, 'shop');
  mkdirSync(cwd);
  const idle = { image: 'x', command: ['sh', '-c', 'echo out; echo err >&2; exec sleep 1000'] };
  const services = {
    app: {
      ...idle,
      deploy: { replicas: 2 },
      depends_on: { db: { condition: 'service_started', restart: true } },
    },
    db: { ...idle, configs: ['motd'] },
  };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services, configs: { motd: { file: 'motd' } } }));
  writeFileSync(join(cwd, 'motd'), 'old');
  for (const stack of ['shop', 'preview'])
    expect(await shoal(['deploy', '--monitor', '0', stack], { socket: host.socket, cwd })).toMatchObject({
      code: 0,
    });
}, 200_000);

afterAll(endAll);

it('exec passes input, later flags and the exit code', async () => {
  expect(await compose('exec -T db cat', 'dump')).toEqual({
    code: 0,
    out: 'dump',
    err: 'project shop through h1\n',
  });
  expect(await linesOf('exec -it app echo --json -d -T')).toEqual(['--json -d -T']);
  expect(await compose('exec --interactive=false db cat', 'dump')).toMatchObject({ code: 0, out: '' });
  expect(await compose('exec db sh', 'exit 7')).toMatchObject({ code: 7 });
  expect(await compose('exec --index 3 app true')).toMatchObject({ code: 1 });
});

it('cp copies both ways, and refuses to share one input among replicas', async () => {
  // Tasks of the process engine see this machine's files.
  expect(await compose(`cp motd app:${host.dir}/copied`)).toMatchObject({ code: 0 });
  expect(await compose(`cp app:${host.dir}/copied back`)).toMatchObject({ code: 0 });
  expect(readFileSync(join(cwd, 'back'), 'utf8')).toBe('old');
  expect(await compose(`cp - app:${host.dir}`)).toMatchObject({
    code: 2,
    err: expect.stringContaining('add --index'),
  });
});

it('logs prints both streams on standard output', async () => {
  await until('all lines are there', async () => (await linesOf('logs --tail all')).length === 6);
  expect((await linesOf('logs --no-log-prefix --index 2 app')).sort()).toEqual(['err', 'out']);
});

it('restart follows depends_on, and refuses if a file was edited', async () => {
  const others = await linesOf('-p preview ps -q');
  expect(await restarted('restart db')).toEqual(['shop_db.1', 'shop_app.1', 'shop_app.2']);
  expect(await restarted('restart --no-deps db')).toEqual(['shop_db.1']);

  const before = await linesOf('ps -q db');
  writeFileSync(join(cwd, 'motd'), 'new');
  const refused = await compose('-p shop restart');
  // The check of `exec` has a short timeout, which a busy machine can exceed.
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockImplementation(() => new AbortController().signal);
  onTestFinished(() => timeout.mockRestore());
  const noted = await compose('exec db true');
  writeFileSync(join(cwd, 'motd'), 'old');
  expect(noted).toMatchObject({ code: 0, err: expect.stringContaining('deployed copy of motd') });
  expect(refused).toMatchObject({
    code: 1,
    err: expect.stringContaining('`shoal compose -p shop up -d --no-deps --pull missing db`'),
  });
  expect(await linesOf('ps -q db')).toEqual(before);
  expect(await linesOf('-p preview ps -q')).toEqual(others);
});

it('stop, start and restart change what ps and ls list', async () => {
  expect(await compose('stop')).toMatchObject({ code: 0 });
  expect(await linesOf('ps -q')).toEqual([]);
  expect(await linesOf('ps --services --filter status=exited')).toEqual(['app', 'db']);
  expect([await linesOf('ls -q'), await linesOf('ls -qa')]).toEqual([['preview'], ['preview', 'shop']]);
  expect(await compose('start db')).toMatchObject({ code: 0 });
  expect(await linesOf('ps --services')).toEqual(['db']);
  expect(await linesOf('ps --services --status exited')).toEqual(['app']);
  expect(await compose('restart app')).toMatchObject({ code: 0 });
  expect(await linesOf('ps -aq')).toHaveLength(3);
});
