// Tests pulls with a mock engine that shows what it was asked.
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { connectDocker, type DockerApi } from '../../agent/drivers/engine/docker/connection.ts';
import { ensureImage } from '../../agent/drivers/engine/docker/image.ts';
import { createPuller } from '../../agent/drivers/engine/docker/pull.ts';
import { ENGINE_TIMING } from '../../agent/drivers/engine/timing.ts';
import { eventually } from './dockerd.ts';

let dir: string;
let connection: DockerApi;
let answerPull: (request: IncomingMessage, answer: ServerResponse) => void;
let answerRegistry: (answer: ServerResponse) => unknown;
let isPulled: boolean;
const server = createServer((request, answer) => {
  if (request.url?.startsWith('/images/create')) return answerPull(request, answer);
  if (request.url?.startsWith('/distribution/')) return void answerRegistry(answer);
  answer.writeHead(isPulled ? 200 : 404, { 'content-type': 'application/json' }).end('{"message":"none"}');
});

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'shoal-login-'));
  vi.stubEnv('DOCKER_CONFIG', dir);
  vi.stubEnv('PATH', `${dir}:${process.env.PATH}`);
  isPulled = false;
  answerRegistry = (answer) => answer.writeHead(500).end('{"message":"connection refused"}');
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  connection = connectDocker({ url: 'here', host: '127.0.0.1', port });
});

afterEach(() => {
  vi.unstubAllEnvs();
  connection.close();
  server.closeAllConnections();
  server.close();
  rmSync(dir, { recursive: true });
});

const QUICK = { ...ENGINE_TIMING, pullIdleMs: 1_000 };

const fetchImage = (image: string, pull = createPuller(connection, ENGINE_TIMING)): Promise<void> =>
  ensureImage(connection, image, ENGINE_TIMING.callMs, pull);

const configure = (config: object): void => writeFileSync(join(dir, 'config.json'), JSON.stringify(config));
const auth = (pair: string) => ({ auth: Buffer.from(pair).toString('base64') });

/** Returns the login that the engine gets with a pull of the image. */
async function sentFor(image: string, pull = createPuller(connection, ENGINE_TIMING)): Promise<unknown> {
  let header: string | string[] | undefined;
  isPulled = false;
  answerPull = ({ headers }, answer) => {
    header = headers['x-registry-auth'];
    isPulled = true;
    answer.end('{"status":"Download complete"}\n');
  };
  await fetchImage(image, pull);
  return header === undefined ? null : JSON.parse(Buffer.from(String(header), 'base64url').toString());
}

test('a pull sends the login that `docker login` has stored for its registry', async () => {
  configure({
    auths: {
      'https://index.docker.io/v1/': auth('hub:secret'),
      'registry.test:5000': auth('me:pass:word'),
      'https://old.test/v1/': auth('old:one'),
      'token.test': { identitytoken: 'abc' },
      'empty.test': {},
    },
  });
  expect(await sentFor('nginx')).toMatchObject({ username: 'hub', password: 'secret' });
  expect(await sentFor('docker.io/me/web:1')).toMatchObject({ username: 'hub' });
  expect(await sentFor('registry.test:5000/a/web:1')).toEqual({
    serveraddress: 'registry.test:5000',
    username: 'me',
    password: 'pass:word',
  });
  expect(await sentFor('old.test/web')).toMatchObject({ username: 'old', password: 'one' });
  expect(await sentFor('token.test/web')).toMatchObject({ identitytoken: 'abc' });
  expect(await sentFor('empty.test/web')).toBeNull();
  expect(await sentFor('other.test/web')).toBeNull();
});

test('a pull sends the login of the mesh unless the host has one of its own', async () => {
  configure({ auths: { 'own.test': auth('me:own') } });
  const stored = (registry: string): string | null =>
    registry === 'none.test' ? null : JSON.stringify({ username: 'all', password: registry });
  const pull = createPuller(connection, ENGINE_TIMING, stored);
  expect(await sentFor('own.test/web', pull)).toMatchObject({ password: 'own' });
  expect(await sentFor('a.test:5000/web', pull)).toEqual({
    ...{ serveraddress: 'a.test:5000', username: 'all', password: 'a.test:5000' },
  });
  expect(await sentFor('nginx', pull)).toMatchObject({
    ...{ serveraddress: 'https://index.docker.io/v1/', password: 'docker.io' },
  });
  expect(await sentFor('none.test/web', pull)).toBeNull();
});

test('credential helpers are asked, one for all registries or one for each', async () => {
  const helper = (name: string, script: string): void => {
    writeFileSync(join(dir, `docker-credential-${name}`), `#!/bin/sh\n${script}\n`);
    chmodSync(join(dir, `docker-credential-${name}`), 0o755);
  };
  helper('all', `read -r at; test "$1" = get && echo "{\\"Username\\":\\"me\\",\\"Secret\\":\\"of $at\\"}"`);
  helper('one', `echo '{"Username":"<token>","Secret":"abc"}'`);
  helper('none', 'echo credentials not found in native keychain; exit 1');
  configure({ credsStore: 'all', credHelpers: { 'one.test': 'one', 'none.test': 'none' } });
  expect(await sentFor('some.test/web')).toMatchObject({ username: 'me', password: 'of some.test' });
  expect(await sentFor('one.test/web')).toEqual({ serveraddress: 'one.test', identitytoken: 'abc' });
  expect(await sentFor('none.test/web')).toBeNull();
});

test('a refused pull names the files in which a login was looked for', async () => {
  const file = join(dir, 'config.json');
  const denied = async (image: string): Promise<string> => {
    answerPull = (_, answer) => answer.end('{"error":"unauthorized: authentication required"}\n');
    return fetchImage(image).then(
      () => 'pulled',
      (err) => err.message,
    );
  };
  expect(await denied('a.test/web')).toContain(`no login for a.test from ${file}: ENOENT`);
  configure({ auths: { 'b.test': auth('me:pass') } });
  const why = 'unauthorized: authentication required';
  expect(await denied('a.test/web')).toBe(
    `no login for a.test in ${file}, and none from \`shoal login a.test\`: ${why}`,
  );
  expect(await denied('b.test/web')).toBe(`with the login for b.test from ${file}: ${why}`);
  configure({ credsStore: 'missing' });
  expect(await denied('a.test/web')).toContain('docker-credential-missing');
});

/** A pull that is under way: the engine's messages about it, and its result. */
async function begun(image: string, pull: (image: string) => Promise<void>) {
  const { promise, resolve } = Promise.withResolvers<ServerResponse>();
  answerPull = (_, answer) => resolve(answer);
  const outcome = pull(image).then(
    () => 'pulled',
    (err) => err.message as string,
  );
  const answer = await promise;
  const say = (line: object) => answer.write(`${JSON.stringify(line)}\r\n`);
  const load = (id: string, current: number) =>
    say({ id, status: 'Downloading', progressDetail: { current } });
  let ended = false;
  void outcome.then(() => {
    ended = true;
  });
  return { answer, say, load, outcome, hasEnded: () => ended };
}

/** Well above the time after which a silent pull is checked. */
const LONG_MS = 4 * QUICK.pullIdleMs;

async function during(ms: number, act: () => void): Promise<void> {
  const untilMs = performance.now() + ms;
  await eventually(`${ms} ms`, 180_000, () => {
    act();
    return performance.now() > untilMs;
  });
}

test('a pull continues as long as bytes arrive, its own or those of others', async () => {
  const pull = createPuller(connection, { ...QUICK, pullStuckMs: QUICK.pullIdleMs });
  const silent = await begun('silent', pull);
  const slow = await begun('slow', pull);
  let bytes = 0;
  await during(LONG_MS, () => {
    bytes += 1;
    slow.load('a', bytes);
  });
  expect([silent.hasEnded(), slow.hasEnded()]).toEqual([false, false]);
  slow.answer.end();
  expect(await slow.outcome).toBe('pulled');
  expect(await silent.outcome).toContain('the registry sent no data for silent in');
});

test('repeated lines are no progress', async () => {
  const { load, say, outcome, hasEnded } = await begun('stuck', createPuller(connection, QUICK));
  await eventually('the end of the pull', 180_000, () => {
    load('a', 100);
    say({ id: 'b', status: 'Waiting' });
    return hasEnded();
  });
  expect(await outcome).toMatch(/^the registry sent no data for stuck in [\d.]+ s, and does not answer/);
});

test('a silent pull waits for its turn while its registry answers, but not for ever', async () => {
  answerRegistry = (answer) => answer.end('{"Descriptor":{"digest":"sha256:1"}}');
  const waiting = await begun('waiting', createPuller(connection, QUICK));
  await during(LONG_MS, () => undefined);
  expect(waiting.hasEnded()).toBe(false);
  waiting.answer.end();
  expect(await waiting.outcome).toBe('pulled');
  const stuck = await begun('stuck', createPuller(connection, { ...QUICK, pullStuckMs: LONG_MS }));
  expect(await stuck.outcome).toBe(`the registry sent no data for stuck in ${LONG_MS / 1000} s`);
});

test('an answer that is cut off is not a success', async () => {
  const broken = await begun('broken', createPuller(connection, ENGINE_TIMING));
  broken.load('a', 1);
  setTimeout(() => broken.answer.destroy(), 50);
  expect(await broken.outcome).toMatch(/response was interrupted in the middle of the pull/);
  const half = await begun('half', createPuller(connection, ENGINE_TIMING));
  half.answer.end('{"status":"Download');
  expect(await half.outcome).toMatch(/response was interrupted in the middle of the pull/);
});

test("an engine's reason is read in its old and its new place", async () => {
  for (const said of [{ error: 'no space' }, { errorDetail: { message: 'no space' } }]) {
    const { say, outcome } = await begun('some', createPuller(connection, ENGINE_TIMING));
    say(said);
    expect(await outcome).toBe('no space');
  }
});

test('pull_policy: `always` pulls an image that is there, `never` pulls none', async () => {
  let pulls = 0;
  answerPull = (_, answer) => {
    pulls += 1;
    answer.end();
  };
  const get = (image: string, policy: 'always' | 'never') =>
    ensureImage(connection, image, ENGINE_TIMING.callMs, createPuller(connection, ENGINE_TIMING), { policy });
  isPulled = true;
  await get('web', 'always');
  expect(pulls).toBe(1);
  await get(`web:1@sha256:${'a'.repeat(64)}`, 'always');
  await get('web', 'never');
  isPulled = false;
  await expect(get('web', 'never')).rejects.toThrow(
    'image web is not on this host, and its pull_policy is never',
  );
  expect(pulls).toBe(1);
});

test('a public image is pulled although the login has expired, and a private one names that login', async () => {
  configure({ auths: { 'registry.test': auth('me:expired') } });
  answerPull = ({ headers, url }, answer) => {
    isPulled = headers['x-registry-auth'] === undefined && String(url).includes('public');
    if (isPulled) answer.end('{"status":"Download complete"}\n');
    else answer.writeHead(500).end('{"message":"unauthorized: token has expired"}');
  };
  await expect(fetchImage('registry.test/private')).rejects.toThrow('with the login for registry.test');
  await fetchImage('registry.test/public');
  expect(isPulled).toBe(true);
});
