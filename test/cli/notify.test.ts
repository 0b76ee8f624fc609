/**
 * `shoal notify` and `shoal alerts` with real agents, and receivers on loopback. Each test goes on where the
 * last has ended.
 */
import { mkdtempSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import type { ListedAlertTarget } from '../../protocol/base/contract/notify.ts';
import { tryOr } from '../../protocol/base/failures/try-or.ts';
import { encode } from '../../protocol/base/wire/codec.ts';
import { startMailServer, startReceiver } from '../receivers.ts';
import { selfSigned } from '../self-signed.ts';
import { createHost, deploy, endAll, type Host, inviteOf, on, startAgent, until } from './hosts.ts';
import { shoal } from './run.ts';

const TOKEN = 'hush-hush';
const dir = mkdtempSync(join(tmpdir(), 'shoal-notify-'));
const { certFile, cert, key } = selfSigned(dir, 'DNS:localhost,IP:127.0.0.1');
const receiver = await startReceiver();
const servers = await Promise.all([
  startMailServer({ cert, key }),
  startMailServer({ cert, key, secure: true }),
  startMailServer({ ...selfSigned(dir, 'IP:127.0.0.1') }),
]);
const HOOK = `${receiver.url}/${TOKEN}`;
let [first, second]: Host[] = [];
let log = '';

/** Runs a command, and checks that its output has no address. */
async function run(host: Host | undefined, ...args: string[]) {
  const ran = await on(host!, ...args);
  expect(ran.out + ran.err).not.toMatch(new RegExp(`${TOKEN}|${receiver.url}|w%3Ard|example\\.test`));
  return ran;
}
const notify = (...args: string[]) => run(first, 'notify', ...args);
const listed = async (host = first): Promise<ListedAlertTarget[]> =>
  JSON.parse((await run(host, 'notify', 'ls', '--json')).out).data;

beforeAll(async () => {
  [first, second] = [await createHost('first'), await createHost('second')];
  const starts = [first, second].map((host) =>
    startAgent(host, undefined, { NODE_EXTRA_CA_CERTS: certFile }, openSync(join(dir, 'agents.log'), 'a')),
  );
  for (const agent of await Promise.all(starts)) agent.stderr?.on('data', (text) => (log += text));
  await on(first, 'init');
  await on(second, 'join', await inviteOf(first));
});

afterAll(async () => {
  await endAll();
  for (const server of [receiver, ...servers]) server.close();
  rmSync(dir, { recursive: true });
});

it.each([
  [[`example.test/${TOKEN}`], 'not a URL that begins with'],
  [[`ftp://example.test/${TOKEN}`], 'not a URL that begins with'],
  [[`smtp://ann:${TOKEN}/x@example.test`], '%2F'],
  [[`https://a:%${TOKEN}@example.test`], 'is not a valid escape'],
  [[`smtp://ann:${TOKEN}@example.test`], 'add --to'],
  [['smtp://example.test', '--to', 'a@example.test\r\nBcc: b@example.test'], '--to: write one address'],
  [[HOOK, '--to', 'a@example.test'], 'only for mail'],
  [[HOOK, '--kind', 'mail'], 'write the mail server as'],
  [[HOOK, '--kind', 'slack', '--every', '1m'], 'only to --kind watcher'],
  [[HOOK, '--every', '0'], 'expected a duration'],
  [[receiver.url, '--kind', 'ntfy'], 'no topic'],
  [['team', HOOK], 'name the target with --name'],
  [['team', '--name', HOOK], "use a target's name from"],
])('bad input %# gets one line without the address, and stores nothing', async (args, words) => {
  const { code, err } = await notify('add', ...args);
  expect([code > 0, err.trim().split('\n').length]).toEqual([true, 1]);
  expect(err).toContain(words);
  expect(await listed()).toEqual([]);
});

it('alerts says that nobody is told', async () => {
  expect(await run(first, 'alerts')).toMatchObject({
    code: 0,
    out: expect.stringContaining('nothing is wrong'),
    err: expect.stringContaining('sent to nobody'),
  });
});

it('a target is added once, and each operator host can send to it', async () => {
  const added = await shoal(['notify', 'add', '-'], {
    socket: first!.socket,
    stdin: Readable.from([`${HOOK}\n`]),
  });
  expect(added.out).toContain('added the target webhook (webhook)');
  await notify('add', HOOK);
  await until('the second host reads it', async () => (await listed(second))[0]?.kind === 'webhook');
  expect(await listed()).toHaveLength(1);
  expect(await run(second, 'notify', 'test')).toMatchObject({
    code: 0,
    out: expect.stringContaining('webhook: sent'),
  });
  expect(receiver.hooked(`/${TOKEN}`)).toMatchObject([{ state: 'test', from: 'second' }]);
});

it('mail goes by STARTTLS and by TLS, and not to a server that is not trusted', async () => {
  const [starttls, tls, stranger] = servers;
  const urls = {
    a: `smtp://${starttls.withLogin.replace('127.0.0.1', 'localhost')}`,
    b: `smtps://${tls.withLogin}`,
    c: `smtp://${stranger.withLogin}`,
  };
  for (const [name, url] of Object.entries(urls))
    await notify('add', url, '--to', 'ops@example.test', '--name', name);
  const { code, out } = await notify('test', 'a', 'b', 'c');
  expect(out).toMatch(/^a: sent\nb: sent\nc: the certificate of its server is not valid/);
  expect(code).toBe(1);
  expect([...starttls.got, ...tls.got].map(({ isEncrypted }) => isEncrypted)).toEqual([true, true]);
  expect(stranger.logins).toEqual([]);
  for (const name of Object.keys(urls)) expect((await notify('rm', name)).code).toBe(0);
  expect(await notify('rm', 'a')).toMatchObject({ code: 1 });
  expect(await notify('rm', HOOK)).toMatchObject({ code: 2 });
});

it('a mail target of 0.8 stays as it is when a script adds it again', async () => {
  const [url, to] = [`smtp://${servers[0].place}`, 'ops@example.test'];
  const content = Buffer.from(encode({ kind: 'mail', url, to: [to], from: to })).toString('base64');
  const body = { type: 'target', name: 'old', content };
  await createClient(first!.socket).call('POST /objects', { body });
  for (const _ of [1, 2]) {
    const { out, err } = await notify('add', url, '--to', to);
    expect(out + err).toMatch(/replaced the target old/);
  }
  await notify('rm', 'old');
});

it('a failed job shows in alerts, and a paused target hears of it after the resume', async () => {
  await notify('add', `${HOOK}/beside`, '--name', 'beside');
  await notify('add', `${HOOK}/alive`, '--every', '1s');
  expect((await notify('pause', 'watcher')).err).toContain('which raises an alarm');
  expect((await notify('pause', 'webhook', '--for', '3h')).out).toContain('paused webhook for 3 h');
  expect((await notify('ls')).out).toMatch(/webhook +webhook +paused for 3 h/);
  await deploy(first!, 'once', 'replicated-job, restart_policy: {condition: none}', 'exit 3');
  await until('the other target is told', async () => receiver.hooked(`/${TOKEN}/beside`).length > 0);
  expect((await run(first, 'alerts')).out).toMatch(/test_once.*\n +cause: .*3[\s\S]*see: +shoal /);
  expect(JSON.parse((await run(first, 'alerts', '--json')).out).data).toMatchObject([{ kind: 'job-failed' }]);
  expect(receiver.hooked(`/${TOKEN}`)).toHaveLength(1);
  expect((await notify('resume')).out).toContain('resumed webhook\n');
  await until('it is told', async () => receiver.hooked(`/${TOKEN}`).length > 1);
  expect(receiver.hooked(`/${TOKEN}`)[1]).toMatchObject({
    state: 'firing',
    alerts: [{ kind: 'job-failed' }],
  });
  const signsOfLife = (): number => receiver.got.filter(({ path }) => path.endsWith('/alive')).length;
  await expect.poll(signsOfLife).toBeGreaterThan(1);
  for (const name of ['beside', 'watcher']) await notify('rm', name);
  await on(first!, 'rm', 'test_once');
});

it('only a backup with keys brings a target back', async () => {
  const [plain, withKeys] = [join(dir, 'plain.json'), join(dir, 'keys.json')];
  expect((await run(first, 'backup', plain)).err).toContain('the target webhook in the');
  await run(first, 'backup', '--keys', withKeys);
  await notify('rm', 'webhook');
  expect((await run(first, 'restore', plain)).out).toContain('without --keys');
  expect(await listed()).toEqual([]);
  await run(first, 'restore', withKeys);
  expect((await notify('test', 'webhook')).code).toBe(0);
});

it('the address counts as exposed after the removal of a host, until it is another', async () => {
  const { out, err } = await run(first, 'host', 'remove', '--force', 'second');
  expect(out + err).toContain('the target webhook');
  expect(await listed()).toMatchObject([{ exposedTo: ['second'] }]);
  expect((await run(first, 'secret', 'ls')).err).toContain('could read the URL of the alert target webhook');
  expect((await notify('add', HOOK, '--kind', 'slack')).err).toContain('had access to this address');
  expect(await notify('add', `${HOOK}/new`, '--name', 'webhook')).toMatchObject({
    out: expect.stringContaining('replaced'),
    err: expect.stringContaining('only this host can send alerts'),
  });
  expect(await listed()).toMatchObject([{ exposedTo: [] }]);
});

it('no address is in the events, the log or the data of an agent', async () => {
  await run(first, 'events', '--json');
  const stored = readdirSync(join(first!.dir, 'data'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  // The agent is running, so a temporary file may be gone by now.
  const texts = stored.map((file) => tryOr('', () => readFileSync(file, 'latin1')));
  const all = [...texts, readFileSync(join(dir, 'agents.log'), 'latin1')].join() + log;
  expect([all.includes('webhook'), all.includes(TOKEN)]).toEqual([true, false]);
});
