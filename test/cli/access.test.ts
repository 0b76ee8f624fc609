/** The commands for access rules with a real agent. It has no Docker, so no proxy runs. */
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createHost, deploy, endAll, type Host, on, startAgent } from './hosts.ts';
import { shoal } from './run.ts';

let host: Host;
const line = (words: string, input = 'hush-hush\r\n') =>
  shoal(words.split(' '), { socket: host.socket, stdin: Readable.from([Buffer.from(input)]) });

beforeAll(async () => {
  host = await createHost('access');
  await startAgent(host);
  await on(host, 'init');
  await on(host, 'domains', 'set', '--authority', 'https://127.0.0.1:9/dir');
  await deploy(host, 'web', 'replicated', 'exec sleep 1000');
  for (const words of [
    'access set office --allow 198.51.100.0/24,203.0.113.7',
    'access set testers --user qa --password-stdin',
    'access set staff --user ops --password-stdin --allow 10.0.0.0/8',
    'access set office --domain *.Preview.test --except /hooks/*',
    'expose -d test_web web.test --access testers --except /health',
    'console publish -d ops.test --access staff',
  ])
    expect(await line(words)).toMatchObject({ code: 0 });
});
afterAll(endAll);

it('lists the rules with what they protect, and no hash', async () => {
  expect((await line('access')).out).toMatch(
    /office +198.51.100.0\/24, 203.0.113.7.*\nstaff +10.0.0.0\/8 +ops .*ops.test\ntesters .* qa .*test_web/,
  );
  expect((await line('domains')).out).toMatch(
    /ops.test +the console .* staff\n.*web.test .* testers, except \/health/,
  );
  expect((await line('access ls --json')).out).not.toMatch(/\$2|hush/);
});

it.each([
  ['access set new', 1, 'would admit everybody'],
  ['access set public --allow 10.0.0.1', 1, 'another name'],
  ['access set new --allow 10.0.0.5/8', 1, '10.0.0.0/8'],
  ['access set new --user a:b --password-stdin', 1, 'letters, digits'],
  ['access set new --user a', 2, '--password-stdin'],
  ['access set new --ask auth', 1, 'SERVICE:PORT'],
  ['access set new --ask auth:80/{env.A}', 1, 'SERVICE:PORT'],
  ['access set new --ask auth:80 --header {a}', 1, 'name of a header'],
  ['access set office --header A', 1, 'add --ask too'],
  ['access set testers --ask auth:80', 1, 'users and --ask'],
  ['access set testers --rm-user qa', 1, 'its last user'],
  ['access set testers --rm-user qb', 1, 'has no user qb'],
  ['access set testers --rm-user qa --ask test_web:80', 1, 'nobody could sign in'],
  ['access set staff --rm-user ops --allow 10.0.0.1', 1, 'the published console needs'],
  ['access set office --domain a.test/api', 1, 'write only a name'],
  ['access set office --except /a', 1, 'add --domain too'],
  ['access set office --domain a.test --except /a/../b', 1, 'write a path'],
  ['access set office --rm-domain a.test', 1, 'not attached to a.test'],
  ['access set staff --domain web.test', 1, 'each ask for a password'],
  ['access set staff --domain *.Preview.test', 0, 'staff replaces the access rule office'],
  ['access set office --domain *.preview.test --except /hooks/*', 0, 'office replaces the access rule staff'],
  ['access rm office', 1, "--rm-domain '*.preview.test'"],
  ['access rm testers', 1, 'test_web has the access rule'],
  ['access rm staff', 1, 'console unpublish'],
  ['access rm ofice', 1, 'did you mean office'],
  ['expose test_web', 2, 'specify a domain'],
  ['expose test_web a.test --except /a', 2, '--access'],
  ['expose test_web a.test --strip-path', 2, 'needs a path'],
  ['expose test_web --access tester', 1, 'did you mean testers'],
  ['expose test_web http://plain.test', 1, 'be sent unencrypted'],
  ['expose test_web ops.test/a', 1, 'belongs to the console'],
  ['console publish ops.test', 2, '--access'],
  ['console publish ops.test --access office', 1, 'signs people in'],
  ['console publish ops.test --access staff --except /a', 2, '--except'],
  ['console publish http://ops.test --access staff', 1, 'with HTTPS'],
  ['console publish web.test --access staff', 1, 'belongs to service test_web'],
])('`shoal %s` ends with %i', async (words, code, text) => {
  expect(await line(words)).toMatchObject({ code, err: expect.stringContaining(text) });
});

it.each(['', '\n', 'a\nb', 'ü'.repeat(37)])('refuses the password %j', async (password) => {
  expect(await line('access set new --user a --password-stdin', password)).toMatchObject({
    code: 1,
    err: expect.stringContaining('1 to 72 bytes'),
  });
});

it('comes back from a backup with keys', async () => {
  const [file, next] = [join(host.dir, 'all.json'), await createHost('restored')];
  await on(host, 'backup', '--keys', file);
  await startAgent(next);
  await on(next, 'init');
  await on(next, 'restore', file);
  await expect.poll(async () => (await on(next, 'access')).out).toBe((await line('access')).out);
  for (const words of [
    'console unpublish',
    'expose test_web --access public',
    'access rm staff',
    'access set office --rm-domain *.preview.test',
    'access rm office',
    'access rm testers',
  ])
    expect(await line(words)).toMatchObject({ code: 0 });
});
