/**
 * `get.sh`, with small packages whose program only prints its version. test/long/upgrade/get.test.ts has real
 * ones.
 */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { checksumOf, packageName, type Target } from '../../cli/install/archive.ts';
import { getScript, readReleases } from '../../cli/install/get-script.ts';
import { must, ok, run } from '../hosts/run.ts';
import { type Releases, serveReleases } from '../releases.ts';

const VERSION = '1.2.3';
const isHost = existsSync('/opt/shoal/current');

function writeProgram(file: string, script: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}

describe.skipIf(isHost)('get.sh', () => {
  let dir: string;
  let releases: Releases;
  let home: string;
  let tools: string;
  let env: Record<string, string>;

  const get = () => run(['sh'], { env, input: getScript(VERSION, releases.url) });
  const link = () => join(home, '.local/bin/shoal');
  const folders = () => readdirSync(join(home, '.local/lib/shoal'));
  const fileOf = (target: Target = 'linux-x64') => join(releases.folder, packageName(VERSION, target));
  const fake = (tool: string, script: string) => writeProgram(join(tools, tool), script);
  const pretend = (system: string, processor: string) =>
    fake('uname', `[ $1 = -s ] && echo ${system} || echo ${processor}`);
  const prints = (build: string) => `echo 'shoal ${VERSION} (${build})'`;

  async function publish(script: string, target?: Target): Promise<void> {
    writeProgram(join(dir, 'package/cli/shoal'), script);
    await must(['tar', '-czf', fileOf(target), '-C', dir, 'package']);
    writeFileSync(`${fileOf(target)}.sha256`, checksumOf(fileOf(target)));
  }

  async function installPrevious(): Promise<void> {
    ok(await get());
    await publish(prints('second'));
  }

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'shoal-get-'));
    releases = await serveReleases(dir, VERSION);
  });

  beforeEach(async () => {
    home = mkdtempSync(join(dir, "it's [my] home "));
    tools = mkdtempSync(join(dir, 'tools-'));
    env = { HOME: home, PATH: `${tools}:/usr/bin:/bin`, CURL_CA_BUNDLE: releases.caFile };
    pretend('Linux', 'x86_64');
    fake('ssh', '');
    fake('node', 'echo v24.1.0');
    await publish(prints('first'));
  });

  afterAll(() => {
    releases.close();
    rmSync(dir, { recursive: true });
  });

  it('writes only below ~/.local, and its advice puts the command on the PATH', async () => {
    const advice = /not in your PATH: run `(.*)`/.exec(ok(await get()))?.[1];
    expect(await must(['sh', '-c', `${advice}; shoal`], { env })).toContain('first');
    expect(readdirSync(home)).toEqual(['.local']);
    env.PATH += `:${home}/.local/bin`;
    expect(await get()).toEqual({ code: 0, stdout: `shoal ${VERSION} is in ~/.local/bin\n`, stderr: '' });
    fake('shoal', '');
    expect(ok(await get())).toContain(`another shoal, ${tools}/shoal`);
  });

  it.each([
    ['Linux', 'aarch64', 'GLIBC', 'linux-arm64'],
    ['Darwin', 'arm64', '', 'darwin-arm64'],
    ['Darwin', 'x86_64', '', 'darwin-x64'],
    ['Linux', 'x86_64', 'musl libc', 'any'],
    ['FreeBSD', 'amd64', '', 'any'],
  ] as const)('on %s %s %s takes the package %s', async (system, processor, libc, target) => {
    pretend(system, processor);
    fake('ldd', `echo ${libc} >&2; exit 1`);
    fake('node', 'echo v26.0.0');
    await publish(prints(target), target);
    ok(await get());
    expect(await must([link()])).toContain(target);
  });

  it.each(
    [['sh'], ['bash'], ['busybox sh']].filter(([shell = '']) => existsSync(`/bin/${shell.split(' ')[0]}`)),
  )('run again by %s, repairs the program and keeps only the previous one', async (shell = '') => {
    await publish(prints('first'), 'linux-arm64');
    ok(await get());
    ok(await get());
    const previous = readlinkSync(link());
    writeProgram(previous, 'exit 1');
    await must(shell.split(' '), { env, input: getScript(VERSION, releases.url) });
    expect(await must([link()])).toContain('first');
    expect([folders().length, existsSync(previous)]).toEqual([2, true]);
  });

  it('changes nothing if it is cut off after any line, or within the last', async () => {
    await installPrevious();
    writeFileSync(join(dir, 'get.sh'), getScript(VERSION, releases.url));
    const sent = releases.sent.length;
    const cuts = `for lines in $(seq $(wc -l <$0)); do head -n -$lines $0 | sh; done
      for bytes in $(seq 2 20); do head -c -$bytes $0 | sh; done; echo $lines`;
    expect(Number(await must(['sh', '-c', cuts, join(dir, 'get.sh')], { env }))).toBeGreaterThan(100);
    expect(releases.sent).toHaveLength(sent);
    expect(await must([link()])).toContain('first');
    ok(await get());
    expect(await must([link()])).toContain('second');
  });

  const mirror = (address: string) => Object.assign(env, { SHOAL_RELEASES: address });
  it.each<[string, () => unknown, string]>([
    ['a damaged package', () => appendFileSync(fileOf(), 'x'), 'does not match its checksum'],
    ['an empty checksum', () => writeFileSync(`${fileOf()}.sha256`, ''), 'does not match its checksum'],
    ['a missing package', () => rmSync(fileOf()), '404'],
    ['a program that does not start', () => publish('echo broken >&2; exit 1'), 'this machine (broken)'],
    ['another version', () => publish('echo shoal 1.2.30'), 'another version'],
    ['a failure of tar', () => fake('tar', 'exit 2'), 'the disk may be full'],
    ['a failure of the link', () => fake('ln', 'exit 1'), 'cannot write'],
    ['an unknown system with an old Node.js', () => pretend('Linux', 'riscv64'), 'install Node.js 26'],
    ['an unknown CA', () => delete env.CURL_CA_BUNDLE, 'certificate'],
    [
      'a mirror without HTTPS',
      () => mirror(releases.url.replace('https', 'http')),
      'beginning with https://',
    ],
    [
      'an empty mirror with a login',
      () => mirror(`${releases.url.replace('//', '//me:secret@')}/none`),
      'download https://127.0.0.1',
    ],
  ])('after %s says one line, and the previous version starts', async (_, spoil, words) => {
    await installPrevious();
    await spoil();
    const result = await get();
    expect(result).toEqual({ code: 1, stdout: '', stderr: expect.stringMatching(/^shoal: .*\n$/) });
    expect(result.stderr).toContain(words);
    expect(await must([link()])).toContain('first');
    expect(folders()).toHaveLength(1);
  });

  it('names the link of another installation that it replaces', async () => {
    mkdirSync(dirname(link()), { recursive: true });
    symlinkSync('../checkout/cli/shoal', link());
    expect(ok(await get())).toContain('replaces the link to ../checkout/cli/shoal');
  });

  it("leaves a user's own file named shoal alone", async () => {
    writeProgram(link(), 'echo mine');
    expect(await get()).toMatchObject({ code: 1, stderr: expect.stringContaining('move it away') });
    expect(await must([link()])).toBe('mine');
  });
});

it('the address of a release has HTTPS, and neither a login nor anything for a shell', () => {
  expect(readReleases('https://a.test:8443/b-c/releases/')).toBe('https://a.test:8443/b-c/releases');
  for (const address of [
    '',
    'http://a.test',
    'https://me:x@a.test',
    "https://a.test/'",
    'https://a.test/$&',
    'https://a.test\n',
  ])
    expect(() => readReleases(address), address).toThrow('--releases');
});
