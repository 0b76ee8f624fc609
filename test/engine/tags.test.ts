// Tests the lookup of tags with a mock engine and a mock registry that hands out tokens, as Docker Hub does.
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { connectDocker, type DockerApi } from '../../agent/drivers/engine/docker/connection.ts';
import { createRegistryRouter } from '../../agent/drivers/engine/docker/registry-route.ts';
import { createTagResolver } from '../../agent/drivers/engine/docker/tags.ts';
import { ENGINE_TIMING } from '../../agent/drivers/engine/timing.ts';

const [OLD, NEW] = ['1', '2'].map((letter) => `sha256:${letter.repeat(64)}`) as [string, string];
const Platforms = [
  { os: 'linux', architecture: 'arm', variant: 'v7' },
  { os: 'unknown', architecture: 'unknown' },
];
const CONFIG = { InsecureRegistryCIDRs: ['127.0.0.0/8'] };
const LOGIN = { username: 'me', password: 'pass' };

let connection: DockerApi;
let port: number;
let image: string;
let info: object;
let held: object | null;
let engineAsked: number;
let isPublic: boolean;
/** manifests by their digest */
let indexes: Record<string, object>;
let answerEngine: (answer: ServerResponse) => unknown;
let answerHead: (answer: ServerResponse) => unknown;

const engine = createServer(({ url = '' }, answer) => {
  if (url === '/info') return answer.end(JSON.stringify(info));
  if (!url.startsWith('/distribution/')) return answer.writeHead(held ? 200 : 404).end(JSON.stringify(held));
  engineAsked += 1;
  return answerEngine(answer);
});

const registry = createServer(({ url, method, headers }: IncomingMessage, answer) => {
  if (url === '/token?service=mock&scope=repository%3Ateam%2Fweb%3Apull')
    return answer
      .writeHead(isPublic || headers.authorization === `Basic ${btoa('me:pass')}` ? 200 : 401)
      .end('{"token":"t"}');
  const index = indexes[url?.replace('/v2/team/web/manifests/', '') ?? ''];
  if (index && headers.authorization === 'Bearer t') return answer.end(JSON.stringify(index));
  if ((method !== 'HEAD' || url !== '/v2/team/web/manifests/latest') && !index)
    return answer.writeHead(400).end();
  if (headers.authorization === 'Bearer t') return answerHead(answer);
  const challenge = `Bearer realm="http://127.0.0.1:${port}/token",service="mock"`;
  return answer.writeHead(401, { 'www-authenticate': challenge }).end();
});

const listen = (server: Server): Promise<number> =>
  new Promise((resolve) =>
    server.listen(0, '127.0.0.1', () => resolve((server.address() as AddressInfo).port)),
  );
const reader = (timing = {}) =>
  createTagResolver(connection, { ...ENGINE_TIMING, ...timing }, () => JSON.stringify(LOGIN));

beforeEach(async () => {
  vi.stubEnv('DOCKER_CONFIG', '/nonexistent');
  connection = connectDocker({ url: 'here', host: '127.0.0.1', port: await listen(engine) });
  port = await listen(registry);
  image = `localhost:${port}/team/web`;
  [info, held, engineAsked] = [{ RegistryConfig: CONFIG }, null, 0];
  [isPublic, indexes] = [false, {}];
  answerHead = (answer) => answer.writeHead(200, { 'docker-content-digest': NEW }).end();
  answerEngine = (answer) => answer.end(JSON.stringify({ Descriptor: { digest: NEW }, Platforms }));
});

afterEach(() => {
  vi.unstubAllEnvs();
  connection.close();
  for (const server of [engine, registry]) server.close().closeAllConnections();
});

const PATIENT = { tagMs: 60_000, tagLongMs: 120_000 };

test('the engine is asked only about a new digest, and once', async () => {
  const read = reader(PATIENT);
  expect(await read({ image, known: NEW })).toEqual({ digest: NEW });
  expect(engineAsked).toBe(0);
  for (const _ of [1, 2])
    expect(await read({ image, known: OLD })).toMatchObject({ digest: NEW, platforms: ['linux/arm/v7'] });
  expect(engineAsked).toBe(1);
});

test.each([true, false])('a moved tag tells whether it needs a login: %s', async (needsLogin) => {
  isPublic = !needsLogin;
  const read = reader(PATIENT);
  expect(await read({ image, known: OLD, compared: [OLD] })).toMatchObject({ needsLogin, changedSince: {} });
  expect(await read({ image, known: NEW, compared: [NEW] })).toEqual({ digest: NEW });
  expect(await read({ image, known: NEW, asksAccess: true })).toMatchObject({ needsLogin });
});

test('a moved tag tells for which platforms its image has changed', async () => {
  const indexOf = (digests: Record<string, string>) => ({
    manifests: Object.entries(digests).map(([architecture, digest]) => ({
      digest,
      platform: { os: 'linux', architecture },
    })),
  });
  indexes[OLD] = indexOf({ amd64: 'a', arm64: 'b', ppc64le: 'c', unknown: 'd' });
  indexes[NEW] = indexOf({ amd64: 'a', arm64: 'e', s390x: 'f', unknown: 'g' });
  const changedSince = { [OLD]: ['linux/arm64', 'linux/ppc64le', 'linux/s390x'] };
  expect(await reader(PATIENT)({ image, compared: [OLD] })).toMatchObject({ changedSince });
  indexes[OLD] = { layers: [] };
  expect(await reader(PATIENT)({ image, compared: [OLD] })).toHaveProperty('changedSince', {});
});

test('the engine decides if the HEAD request gives no digest, or may not use plain HTTP', async () => {
  answerHead = (answer) => answer.writeHead(405).end();
  expect(await reader(PATIENT)({ image, known: NEW })).toEqual({ digest: NEW });
  answerHead = (answer) => answer.writeHead(200, { 'docker-content-digest': OLD }).end();
  info = {};
  expect(await reader(PATIENT)({ image, known: OLD })).toMatchObject({ digest: NEW });
  expect(engineAsked).toBe(2);
});

test('a new release that the registry would not let hosts pull is no digest', async () => {
  answerEngine = (answer) => answer.writeHead(500).end('{"message":"toomanyrequests"}');
  const found = await reader(PATIENT)({ image, known: OLD, need: 'always' });
  expect(found).toEqual({ why: 'toomanyrequests', isLocal: false });
});

test('a silent registry gets the long timeout, but not for a local image', async () => {
  answerHead = () => undefined;
  const timing = { tagMs: 500, tagLongMs: 800 };
  expect(await reader(timing)({ image, need: 'always' })).toMatchObject({
    why: expect.stringMatching(/0.8 s/),
  });
  held = { Id: OLD, RepoDigests: [`nginx@${NEW}`] };
  expect(await reader(timing)({ image })).toMatchObject({
    why: expect.stringMatching(/0.5 s/),
    isLocal: true,
  });
});

test('an image of the containerd store is local if the registry does not know it', async () => {
  held = { Id: OLD, RepoDigests: [`${image}@${OLD}`] };
  answerHead = (answer) => answer.writeHead(404).end();
  expect(await reader(PATIENT)({ image })).toMatchObject({ isLocal: true });
  answerHead = answerEngine = (answer) => answer.writeHead(429).end();
  expect(await reader(PATIENT)({ image })).toMatchObject({ isLocal: false, isPresent: true });
  expect(engineAsked).toBe(0);
});

test('a registry that the agent cannot reach gets one lookup of the engine at a time', async () => {
  info = { HttpsProxy: 'http://proxy.test' };
  answerEngine = () => undefined;
  const read = reader({ tagMs: 500, tagLongMs: 800 });
  await Promise.all(
    ['web', 'db', 'cache'].map((name) => read({ image: `reg.test/${name}`, need: 'always' })),
  );
  await vi.waitFor(() => expect(engineAsked).toBe(1), 60_000);
});

test.each([
  ['nginx', {}, 'secure'],
  ['nginx', { RegistryConfig: { Mirrors: ['https://mirror.test/'] } }, 'indirect'],
  ['nginx', { HttpsProxy: 'p', NoProxy: 'reg.test' }, 'indirect'],
  ['nginx', { HttpsProxy: 'p', NoProxy: 'a.test, .docker.io' }, 'secure'],
  ['10.1.1.1:5000/web', { HttpProxy: 'p', NoProxy: '10.0.0.0/8', RegistryConfig: CONFIG }, 'secure'],
  ['127.0.0.1:5000/web', { HttpProxy: 'p', RegistryConfig: CONFIG }, 'insecure'],
  ['reg.test/web', { RegistryConfig: { IndexConfigs: { 'reg.test': { Secure: false } } } }, 'insecure'],
])('the route to %s with %j is %s', async (name, settings, route) => {
  info = settings;
  const server = name === 'nginx' ? 'registry-1.docker.io' : name.split('/')[0]!;
  expect(await createRegistryRouter(connection, 60_000).routeTo(name, server)).toBe(route);
});
