/**
 * `shoal cp` between this machine and tasks on two hosts: names, folders, modes and links as with
 * `docker cp`.
 */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { deploy, endAll, type Host, on, twoHosts, until } from './hosts.ts';
import { type Ran, shoal } from './run.ts';

let first: Host;
const root = mkdtempSync(join(tmpdir(), 'shoal-cp-'));
const [here, there] = [join(root, 'here'), join(root, 'there')];

beforeAll(async () => {
  [first] = await twoHosts();
  expect(await deploy(first, 'box', 'global', 'exec sleep 1000')).toMatchObject({ code: 0 });
});
afterAll(async () => {
  await on(first, 'rm', '--stack', 'test');
  await until('nothing runs', async () => (await on(first, 'ps', '--json')).out.includes('"data":[]'));
  await endAll();
  rmSync(root, { recursive: true });
});

/** Makes the same tree on both sides. Tasks of the process engine see this machine's files. */
beforeEach(() => {
  for (const side of [here, there]) {
    rmSync(side, { recursive: true, force: true });
    mkdirSync(join(side, 'site/deep'), { recursive: true });
    writeFileSync(join(side, 'site/run.sh'), `from ${side}`);
    chmodSync(join(side, 'site/run.sh'), 0o751);
    writeFileSync(join(side, 'site/deep/ä b'), 'x'.repeat(3_000_000));
    // This link leads out of the folder. It must be copied as a link, and never followed.
    symlinkSync('/usr/lib', join(side, 'site/modules'));
    mkdirSync(join(side, 'empty'));
  }
});

const cp = (from: string, to: string, stdin?: Readable): Promise<Ran> =>
  shoal(['cp', from, to], { socket: first.socket, cwd: here, ...(stdin && { stdin }) });

const DONE = { code: 0, out: '', err: '' };

const expectSite = (folder: string): void => {
  expect(readdirSync(folder).toSorted()).toEqual(['deep', 'modules', 'run.sh']);
  expect(statSync(join(folder, 'run.sh')).mode & 0o777).toBe(0o751);
  expect(readFileSync(join(folder, 'deep/ä b')).length).toBe(3_000_000);
  expect(readlinkSync(join(folder, 'modules'))).toBe('/usr/lib');
};

describe.each(['first', 'second'])('shoal cp with a task on %s', (host) => {
  const task = `test_box.${host}:`;

  it('copies a file into a folder, to a new name, or over a file', async () => {
    expect(await cp('site/run.sh', `${task}${there}/empty`)).toEqual(DONE);
    expect(await cp('site/run.sh', `${task}${there}/empty/new`)).toEqual(DONE);
    expect(await cp('site/run.sh', `${task}${there}/site/run.sh`)).toEqual(DONE);
    for (const path of ['empty/run.sh', 'empty/new', 'site/run.sh']) {
      expect(readFileSync(join(there, path), 'utf8')).toBe(`from ${here}`);
      expect(statSync(join(there, path)).mode & 0o777).toBe(0o751);
    }
    expect(await cp(`${task}${there}/empty/new`, '.')).toEqual(DONE);
    expect(await cp(`${task}${there}/empty/new`, 'empty/other')).toEqual(DONE);
    expect(readdirSync(here)).toContain('new');
    expect(readFileSync(join(here, 'empty/other'), 'utf8')).toBe(`from ${here}`);
  });

  it('copies a folder into a folder or to a new name, and with /. only its contents', async () => {
    expect(await cp('site', `${task}${there}/empty`)).toEqual(DONE);
    expectSite(join(there, 'empty/site'));
    expect(await cp('site', `${task}${there}/fresh`)).toEqual(DONE);
    expectSite(join(there, 'fresh'));
    mkdirSync(join(there, 'contents'));
    expect(await cp('site/.', `${task}${there}/contents`)).toEqual(DONE);
    expectSite(join(there, 'contents'));

    expect(await cp(`${task}${there}/site`, 'empty')).toEqual(DONE);
    expectSite(join(here, 'empty/site'));
    expect(await cp(`${task}${there}/site/`, 'fresh')).toEqual(DONE);
    expectSite(join(here, 'fresh'));
    mkdirSync(join(here, 'contents'));
    expect(await cp(`${task}${there}/site/.`, 'contents')).toEqual(DONE);
    expectSite(join(here, 'contents'));
  });

  it('follows a link as the target, and copies a link as a link', async () => {
    symlinkSync(join(there, 'empty'), join(there, 'link'));
    expect(await cp('site/run.sh', `${task}${there}/link`)).toEqual(DONE);
    expect(readdirSync(join(there, 'empty'))).toEqual(['run.sh']);
    expect(await cp(`${task}${there}/link`, '.')).toEqual(DONE);
    expect(lstatSync(join(here, 'link')).isSymbolicLink()).toBe(true);
  });

  it('refuses an impossible copy in one line, and changes nothing', async () => {
    const refused = async (from: string, to: string, words: string): Promise<void> => {
      const { code, out, err } = await cp(from, to);
      expect({ code, out, err }).toEqual({ code: 1, out: '', err: expect.stringContaining(words) });
      expect(err.trimEnd().split('\n')).toHaveLength(1);
    };
    await refused('nothing', `${task}${there}`, `${here}/nothing does not exist on this machine`);
    await refused(`${task}${there}/nothing`, '.', `${there}/nothing does not exist in`);
    await refused(
      'site',
      `${task}${there}/site/run.sh`,
      'is a file, and cannot be overwritten with a folder',
    );
    await refused(
      `${task}${there}/site`,
      'site/run.sh',
      'is a file, and cannot be overwritten with a folder',
    );
    await refused('site/run.sh', `${task}${there}/no/`, `there is no folder ${there}/no`);
    await refused(`${task}${there}/site/run.sh`, 'no/new', `there is no folder ${here}/no`);
    await refused('site/run.sh', `${task}${there}/no/new`, `test_box.${host} has no folder ${there}/no`);
    expect(readFileSync(join(here, 'site/run.sh'), 'utf8')).toBe(`from ${here}`);
  });

  it('never replaces a device, a pipe or a socket', async () => {
    const pipes = [here, there].map((side) => join(side, 'pipe'));
    execFileSync('mkfifo', pipes);
    const refusal = {
      code: 1,
      out: '',
      err: expect.stringContaining('pipe is a device, a pipe or a socket'),
    };
    expect(await cp('site/run.sh', `${task}${there}/pipe`)).toEqual(refusal);
    expect(await cp(`${task}${there}/site/run.sh`, 'pipe')).toEqual(refusal);
    for (const pipe of pipes) expect(lstatSync(pipe).isFIFO()).toBe(true);
  });

  it('writes a tar to standard output, and reads one from standard input', async () => {
    // The test keeps output as text, so the tar must contain only text.
    rmSync(join(there, 'site/deep/ä b'));
    const { out, ...rest } = await cp(`${task}${there}/site`, '-');
    expect(rest).toEqual({ code: 0, err: '' });
    expect(await cp('-', `${task}${there}/empty`, Readable.from([Buffer.from(out)]))).toEqual(DONE);
    expect(readdirSync(join(there, 'empty/site')).toSorted()).toEqual(['deep', 'modules', 'run.sh']);
  });
});

it('shoal cp refuses two paths in tasks, and two on this machine', async () => {
  for (const [from, to] of [
    ['a', 'b'],
    ['web:/a', 'db:/b'],
    ['web:', '.'],
  ] as const)
    expect(await cp(from, to)).toMatchObject({ code: 2, out: '' });
});
