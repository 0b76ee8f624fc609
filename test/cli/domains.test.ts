/**
 * The commands for domains with real agents. These have no Docker, so no proxy runs and nothing is ordered.
 */

import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startCloudflare, TOKENS } from '../hosts/public/cloudflare.ts';
import { selfSigned } from '../self-signed.ts';
import { createHost, deploy, endAll, type Host, on, startAgent } from './hosts.ts';

let host: Host;
let own: ReturnType<typeof selfSigned>;

async function newMesh(name: string): Promise<Host> {
  const made = await createHost(name);
  await startAgent(made);
  await on(made, 'init');
  return made;
}
const saved = (content: string | Buffer, name = 'given.pem'): string => {
  writeFileSync(join(host.dir, name), content);
  return join(host.dir, name);
};
const dataOf = async (at: Host, ...args: string[]) => JSON.parse((await on(at, '--json', ...args)).out).data;

beforeAll(async () => {
  host = await newMesh('domains');
  await on(host, 'domains', 'set', '--authority', 'https://127.0.0.1:9/dir');
  await deploy(host, 'web', 'replicated', 'exec sleep 1000');
  own = selfSigned(host.dir, 'DNS:own.test');
});
afterAll(endAll);

it('too many domains for one service are refused with a way out', async () => {
  const names = Array.from({ length: 300 }, (_, at) => `http://customer-${at}.test`);
  const file = { services: { web: { image: 'web', labels: { 'shoal.host': names.join() } } } };
  const added = await on(host, 'domain', 'add', 'web', ...names);
  const deployed = await on(host, 'deploy', '-c', saved(JSON.stringify(file), 'many.yaml'), 'many');
  for (const { err } of [added, deployed]) expect(err).toContain('use a wildcard such as');
});

describe('a certificate of your own', () => {
  it.each<[string, (text: string) => string]>([
    ['line ends of Windows and a byte order mark', (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`],
    ['a heading and blanks before each line', (text) => `Bag Attributes\n${text.replace(/^/gm, '  ')}`],
    ['no line ends', (text) => text.replaceAll('\n', '')],
    ['its issuer first', (text) => selfSigned(host.dir, 'DNS:issuer.test').cert + text],
  ])('is read from a file with %s', async (_, change) => {
    const stored = await dataOf(host, 'domains', 'cert', 'own.test', saved(change(own.key + own.cert)));
    expect(stored).toMatchObject({ isOwn: true, serial: new X509Certificate(own.cert).serialNumber });
  });

  it.each<[string, () => string[]]>([
    ['the certificate is for own.test', () => ['other.test', own.certFile, own.keyFile]],
    ['the chain has no certificate', () => ['own.test', own.keyFile, own.certFile]],
    ['the key cannot be read', () => ['own.test', own.certFile]],
    ['does not match', () => ['own.test', own.certFile, selfSigned(host.dir, 'DNS:own.test').keyFile]],
    ['damaged certificate', () => ['own.test', saved(own.cert + own.cert.slice(0, 200)), own.keyFile]],
    ['not in PEM', () => ['own.test', saved(new X509Certificate(own.cert).raw), own.keyFile]],
    ['none.pem: there is no such file', () => ['own.test', 'none.pem']],
    [
      'does not support this kind of key',
      () => {
        const { certFile, keyFile } = selfSigned(host.dir, 'DNS:own.test', 'secp256k1');
        return ['own.test', certFile, keyFile];
      },
    ],
  ])('is refused in one line: %s', async (words, args) => {
    const { code, err } = await on(host, 'domains', 'cert', ...args());
    expect([code, ...err.trim().split('\n')]).toEqual([1, expect.stringContaining(words)]);
  });

  it('comes back from a backup with keys, together with names and settings', async () => {
    const stored = await on(host, 'domains', 'cert', 'own.test', own.certFile, own.keyFile);
    expect(stored.err).toContain('self-signed');
    await on(host, 'expose', '-d', 'test_web', 'own.test', '--port', '81', '--path', 'api', '--www');
    const [plain, whole] = [join(host.dir, 'plain.json'), join(host.dir, 'whole.json')];
    expect((await on(host, 'backup', plain)).err).toContain('the certificate of own.test');
    await on(host, 'backup', '--keys', whole);
    const next = await newMesh('restored');
    expect((await on(next, 'restore', whole)).code).toBe(0);
    expect(await dataOf(next, 'domains', 'set')).toEqual(await dataOf(host, 'domains', 'set'));
    expect((await dataOf(next, 'inspect', 'test_web')).object.spec.Labels).toMatchObject({
      'shoal.exposed': 'own.test:81/api, www.own.test -> own.test',
    });
    await on(next, 'backup', '--keys', join(next.dir, 'again.json'));
    const contentIn = (file: string) =>
      /"kind": ?"certificate".*?"content": ?(null|\{.*?\})/s.exec(readFileSync(file, 'utf8'))?.[1];
    expect(contentIn(plain)).toBe('null');
    expect(contentIn(join(next.dir, 'again.json'))).toBe(contentIn(whole));
  });
});

it.each([
  ['expose test_web a.test --port http', 2, '1 to 65535'],
  ['expose test_wbe a.test', 1, 'test_web'],
  ['expose test_web www.a.test --www', 2, 'FROM -> TO'],
  ['domains set --authority zerossl', 2, 'use letsencrypt, staging, or'],
  ['domains set --email nobody', 1, 'NAME@DOMAIN'],
  ['domains set --email ops@example.com', 0, "Let's Encrypt rejects"],
  ['domains set --trusted-proxies 10.0.0.1,cloudfare', 1, "'cloudfare': write an address"],
  ['domains set --trusted-proxies 10.0.0.0/33', 1, 'write an address'],
  ['domains set --trusted-proxies ::/0', 1, 'every client'],
  ['domains set --image caddy:2.11-alpine', 0, 'can change'],
  ['domains zone add z.test', 2, 'specify one provider'],
  [
    'domains zone add z.test --cloudflare my-own-token',
    1,
    'cannot read the file for the key of z.test: there',
  ],
  ['domains zone take a.test', 1, 'a.test is not in any DNS zone'],
  ['domains zone rm z.test', 1, 'z.test'],
  ['host label domains shoal.public-address=a.test', 1, 'write an IPv4 address'],
  ['domains set --keep-headers api-key', 1, 'a header that has _ or . in it'],
  ['domains set --keep-headers x_*', 1, 'write the full name'],
  ['domains retry a.test', 1, 'no service has the domain a.test'],
  ['domains retry own.test', 1, 'does not come from the CA'],
])('`shoal %s` ends with %i', async (line, code, words) => {
  expect(await on(host, ...line.split(' '))).toMatchObject({ code, err: expect.stringContaining(words) });
});

it('trusted proxies outlast other settings, until an empty list removes them', async () => {
  await on(host, 'domains', 'set', '--trusted-proxies', 'cloudflare, 10.0.0.0/8\n2001:db8::1');
  expect(await dataOf(host, 'domains', 'set', '--email', 'ops@shop.test')).toMatchObject({
    authority: 'https://127.0.0.1:9/dir',
    trustedProxies: ['cloudflare', '10.0.0.0/8', '2001:db8::1'],
  });
  expect((await dataOf(host, 'domains', 'set', '--trusted-proxies', '')).trustedProxies).toEqual([]);
});

it('kept headers outlast other settings, until an empty list removes them', async () => {
  await on(host, 'domains', 'set', '--keep-headers', 'api_key, trace.id');
  expect((await dataOf(host, 'domains', 'set', '--email', '')).keptHeaders).toEqual(['api_key', 'trace.id']);
  expect((await dataOf(host, 'domains', 'set', '--keep-headers', '')).keptHeaders).toEqual([]);
});

it('a change of the image warns of dropped headers, unless the mesh keeps some', async () => {
  const setImage = (...flags: string[]) => on(host, 'domains', 'set', '--image', 'caddy:2.11.9', ...flags);
  expect(await setImage()).toMatchObject({ code: 0, err: expect.stringContaining('--keep-headers') });
  expect(await setImage('--keep-headers', 'api_key')).toMatchObject({ code: 0, err: '' });
  expect(await on(host, 'domains', 'set', '--keep-headers', '')).toMatchObject({ code: 0, err: '' });
});

it('`access set` refuses --ask on a Caddy that is not safe for it, with a command that ends the refusal', async () => {
  const setRule = (...flags: string[]) => on(host, 'access', 'set', 'staff', ...flags);
  await on(host, 'domains', 'set', '--image', 'caddy:2.11.4');
  expect(await setRule('--allow', '192.0.2.0/24')).toMatchObject({ code: 0, err: '' });
  const { code, err } = await setRule('--ask', 'auth_proxy:4180');
  expect([code, err]).toEqual([1, expect.stringMatching(/caddy:2\.11\.4 .* --ask \(GHSA-6365-7ppr-5r92\)/)]);
  const [, remedy = ''] = /`shoal (.+)`/.exec(err) ?? [];
  await on(host, ...remedy.split(' '));
  expect(await setRule('--ask', 'auth_proxy:4180')).toMatchObject({
    code: 0,
    err: expect.stringMatching(/^note: there is no service auth_proxy.*\n$/),
  });
  await on(host, 'access', 'rm', 'staff');
});

it('a deploy says that its new domain does not answer yet', async () => {
  const web = {
    image: 'web',
    command: 'sleep 1000',
    healthcheck: { test: 'true', interval: '1s' },
    network_mode: 'host',
    labels: { 'shoal.host': 'late.test' },
    'x-shoal': { watch_requests: false },
  };
  const file = saved(JSON.stringify({ services: { web } }), 'late.yml');
  expect((await on(host, 'deploy', '-f', file, 'late')).err).toContain(
    'visitors may not reach late.test yet',
  );
  await on(host, 'stack', 'rm', 'late');
});

it('a wrong label is refused with its line in the compose file', async () => {
  const file = saved(
    'services:\n  a:\n    image: a\n    labels:\n      - b=c\n      - shoal.host=a_b\n',
    'a.yml',
  );
  expect((await on(host, 'deploy', '-f', file, 'a')).err).toMatch(
    /a\.yml:6:.*shoal\.host: 'a_b': write a name/,
  );
});

it('a zone takes a token from a file of Windows, shows it nowhere, comes back from a backup, and is forgotten again', async () => {
  const cloudflare = await startCloudflare('z.test');
  onTestFinished(cloudflare.close);
  const add = (token: string) =>
    on(
      host,
      'domains',
      'zone',
      'add',
      'Z.test.',
      '--private',
      '--api-url',
      cloudflare.url,
      '--cloudflare',
      saved(`\ufeff"${token}"\r\n`),
    );
  expect(await add(TOKENS.read)).toMatchObject({
    code: 1,
    err: expect.stringMatching(/^.*Authentication error.*\n$/),
  });
  expect(await dataOf(host, 'domains', 'zone', 'ls')).toEqual([]);
  expect(await add(TOKENS.edit)).toMatchObject({
    code: 0,
    err: expect.stringContaining('no host has a public address'),
  });
  expect(cloudflare.records).toEqual([]);
  const zones = await dataOf(host, 'domains', 'zone', 'ls');
  expect(zones).toMatchObject([{ name: 'z.test', provider: 'cloudflare' }]);
  expect(JSON.stringify(zones)).not.toContain(TOKENS.edit);
  const [backup, next] = [join(host.dir, 'zone.json'), await newMesh('zone')];
  await on(host, 'backup', '--keys', backup);
  expect((await on(next, 'restore', backup)).code).toBe(0);
  expect(await dataOf(next, 'domains', 'zone', 'ls')).toMatchObject([
    { name: 'z.test', provider: 'cloudflare' },
  ]);
  await on(host, 'domains', 'zone', 'rm', 'z.test');
  expect(await dataOf(host, 'domains', 'zone', 'ls')).toEqual([]);
});
