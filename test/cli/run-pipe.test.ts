/** `shoal run` as a pipe, with two real agents: exact bytes both ways, and no success after a break. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run } from '../hosts/run.ts';
import {
  createHost,
  endAgent,
  endAll,
  type Host,
  inviteOf,
  LAUNCHER,
  on,
  startAgent,
  until,
} from './hosts.ts';
import { ignoringWaits, shoal, withoutWaitNotes } from './run.ts';

const FILE = `services:
  db:
    image: x
    entrypoint: [env, FROM=entrypoint]
    command: [sleep, '1000']
    stop_grace_period: 1s
    tty: true
    stdin_open: true
`;

let first: Host;
let second: Host;
const agents = new Map<Host, ChildProcess>();

beforeAll(async () => {
  [first, second] = [await createHost('first'), await createHost('second')];
  for (const host of [first, second]) agents.set(host, await startAgent(host));
  await on(first, 'init');
  await on(second, 'join', await inviteOf(first));
  await bothAlive();
  writeFileSync(join(first.dir, 'shop.yml'), FILE);
  expect(await on(first, 'deploy', '-f', join(first.dir, 'shop.yml'), 'shop')).toMatchObject({ code: 0 });
});
afterAll(endAll);

const bothAlive = () =>
  until('the first host hears the second', async () =>
    (await on(first, 'host', 'inspect', 'second')).out.includes('state: alive'),
  );

const start = (...line: string[]) => spawn(LAUNCHER, ['--socket', first.socket, 'run', ...line]);

describe.each(['first', 'second'])('a command on %s', (host) => {
  it('gets and gives exact bytes, whatever terminal its service has', async () => {
    const sent = randomBytes(3_000_000);
    const caller = start('-i', '--rm', '-T', '--host', host, 'db', 'sh', '-c', 'cat; printf end >&2; exit 7');
    caller.stdin.end(sent);
    const [out, err, [code]] = await Promise.all([
      buffer(caller.stdout),
      text(caller.stderr).then(withoutWaitNotes),
      once(caller, 'exit'),
    ]);
    expect({ code, err, isSame: out.equals(sent) }).toEqual({ code: 7, err: 'end', isSame: true });
  });

  it('is killed if its input cannot be read to the end', async () => {
    const done = join(first.dir, `unread-${host}`);
    async function* broken() {
      yield 'half a dump';
      throw new Error('the disk is gone');
    }
    const line = ['run', '-i', '--host', host, 'db', 'sh', '-c', `cat >/dev/null; touch ${done}`];
    const ran = await shoal(line, { socket: first.socket, stdin: Readable.from(broken()) });
    expect(ignoringWaits(ran)).toEqual({
      code: 1,
      out: '',
      err:
        'shoal: the input or output is not complete: the input could not be read: the disk is gone\n' +
        'shoal: the command exited with code 137\n',
    });
    expect(existsSync(done)).toBe(false);
  });
});

it.each([
  ['first', 'SIGTERM'],
  ['second', 'SIGKILL'],
] as const)('a command never sees its input end when the agent of %s gets %s', async (name, signal) => {
  const [host, done] = [name === 'first' ? first : second, join(first.dir, `cut-${name}`)];
  const caller = start('-i', '--host', 'second', 'db', 'sh', '-c', `cat; touch ${done}`);
  const [exited, err] = [once(caller, 'exit'), text(caller.stderr)];
  caller.stdin.write('half a dump');
  await once(caller.stdout, 'data');
  await endAgent(agents.get(host)!, signal);
  agents.set(host, await startAgent(host));
  expect(await exited).toEqual([1, null]);
  expect(await err).toMatch(/^shoal: /);
  expect(existsSync(done)).toBe(false);
  await bothAlive();
});

it('--entrypoint replaces the entrypoint and the command of the service', async () => {
  const outOf = async (...line: string[]) => (await on(first, 'run', ...line)).out;
  expect(await outOf('db', 'printenv', 'FROM')).toBe('entrypoint\n');
  expect(await outOf('--entrypoint', 'echo "a  b"', 'db')).toBe('a  b\n');
  expect(await outOf('--entrypoint', '', 'db', 'sh', '-c', 'echo "[$FROM]"')).toBe('[]\n');
});

it('refuses flags that cannot work', async () => {
  for (const flags of [['-it'], ['--json', '-i'], ['--entrypoint', '"open']])
    expect(await on(first, 'run', ...flags, 'db', 'true')).toMatchObject({ code: 2 });
  const { code, err } = await on(first, 'run', '-t', 'db', 'true');
  expect({ code, err }).toEqual({ code: 1, err: expect.stringContaining('has no terminals') });
});

it.each(['exec', 'run'])('%s leaves redirected input unread without -i, and says so', async (verb) => {
  const dump = join(first.dir, 'dump.sql');
  writeFileSync(dump, 'INSERT INTO orders VALUES (1);\n');
  const env = { PATH: process.env['PATH']!, SHOAL_SOCKET: first.socket };
  const count = `${LAUNCHER} ${verb} -T db wc -c`;
  const script = `${count} </dev/null; { ${count}; cat; } <${dump}; echo piped | { ${count}; cat; }`;
  const ran = await run(['sh', '-c', script], { env });
  expect({ ...ran, stderr: withoutWaitNotes(ran.stderr) }).toEqual({
    code: 0,
    stdout: '0\n0\nINSERT INTO orders VALUES (1);\n0\npiped\n',
    stderr: 'note: the command does not get the redirected input: add -i to pass it on\n'.repeat(2),
  });
});
