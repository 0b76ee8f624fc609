/**
 * Secrets and logins as people type them: what they get wrong changes nothing, and no message repeats a
 * secret.
 */
import { PassThrough, Readable } from 'node:stream';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type FakeAgent, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

let agent: FakeAgent;

beforeEach(async () => {
  agent = await startFakeAgent();
  agent.answers = { 'POST /logins': () => ({ unchecked: null }) };
});
afterEach(() => agent.close());

const say = (text: string, ...args: string[]) =>
  shoal(args, { socket: agent.socket, stdin: Readable.from([Buffer.from(text)]) });

it('an empty pipe does not replace a secret', async () => {
  const { code, err } = await say('', 'secret', 'set', 'db', '-');
  expect({ code, err, asked: agent.asked }).toEqual({
    code: 1,
    err: 'shoal: the content of secret db is empty: nothing was changed; check whether the command before the pipe has failed\n',
    asked: [],
  });
});

it('a secret in place of a file is not repeated', async () => {
  const { code, err } = await say('', 'secret', 'set', 'db', 'hunter2');
  expect(code).toBe(1);
  expect(err).toMatch(/^shoal: cannot read the file for db: there is no such file; omit the file name .*\n$/);
});

it('a secret that is typed is stored, and not shown', async () => {
  agent.answers = { 'GET /files/:kind': () => [], 'POST /files': () => ({ services: [], updated: [] }) };
  const stdin = Object.assign(new PassThrough(), { isTTY: true });
  stdin.end('opensesame\r');
  const { code, out, err } = await shoal(['secret', 'set', 'db'], { socket: agent.socket, stdin });
  expect({ code, err }).toEqual({ code: 0, err: 'Content of secret db: \n' });
  expect(out).toMatch(/^secret db is created, and no service uses it\n/);
  expect(out).not.toContain('opensesame');
  const content = Buffer.from('opensesame').toString('base64');
  expect(agent.asked.at(-1)?.body).toEqual({ kind: 'secret', name: 'db', content });
});

it.each([
  ['starts with a byte order mark', Buffer.from('\uFEFFhush')],
  ['is in UTF-16', Buffer.from('\uFEFFhush\r\n', 'utf16le')],
  ['is in UTF-16', Buffer.from('hush', 'utf16le').swap16()],
  ['ends with a Windows line break', Buffer.from('hush\r\n')],
  ['ends with a line break', Buffer.from('hush\n')],
  [null, Buffer.from('hush')],
  [null, Buffer.from([0x41, 0, 0x9c, 0xff, 0x0a, 0x03])],
])('a secret is stored as it is, with the note: %s', async (note, bytes) => {
  agent.answers = { 'GET /files/:kind': () => [], 'POST /files': () => ({ services: [], updated: [] }) };
  const { err } = await shoal(['secret', 'set', 'db'], {
    socket: agent.socket,
    stdin: Readable.from([bytes]),
  });
  expect(err).toMatch(note === null ? /^$/ : `note: db ${note}`);
  expect(agent.asked.at(-1)?.body).toMatchObject({ content: bytes.toString('base64') });
});

it('the end of the input cancels a question', async () => {
  const stdin = Object.assign(new PassThrough(), { isTTY: true });
  stdin.end();
  const { code, err } = await shoal(['login', 'example.org'], { socket: agent.socket, stdin });
  expect({ code, err, asked: agent.asked }).toEqual({
    code: 2,
    err: 'User name for example.org: shoal: cancelled: nothing was changed\n',
    asked: [],
  });
});

it.each([
  ['https://index.docker.io/v1/', 'docker.io'],
  ['registry.example.org:5000/team', 'registry.example.org:5000'],
])('a login for %s is one for %s', async (written, registry) => {
  expect(await say('pw\n', 'login', written, '-u', 'ann', '--password-stdin')).toMatchObject({ code: 0 });
  expect(agent.asked[0]?.body).toEqual({ registry, username: 'ann', password: 'pw' });
});
