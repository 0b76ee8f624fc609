/** What the two commands make of a read-only project path (rule D6). */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadCompose } from '../../../cli/compose/load.ts';
import { shoal } from '../../cli/run.ts';
import { endMesh, startMesh } from './mesh.ts';

let mesh: Awaited<ReturnType<typeof startMesh>>;
beforeAll(async () => {
  mesh = await startMesh(1);
});
afterAll(endMesh);

function project(name: string, uses: object = { volumes: ['./backups:/in:ro'] }) {
  const cwd = join(mesh.dir, name);
  mkdirSync(join(cwd, 'backups'), { recursive: true });
  const file = { services: { web: { image: 'x', ...uses } }, configs: { all: { file: './backups' } } };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify(file));
  async function run(line: string) {
    const ran = await shoal(line.split(' '), { socket: mesh.socket, cwd });
    expect(ran.code, ran.err).toBe(0);
    return ran;
  }
  const load = (mountsFolders = false) => loadCompose({ cwd, env: {}, mountsFolders });
  return { run, load, at: (path: string) => join(cwd, 'backups', path) };
}

it('the plan and the result name a changed path', async () => {
  const { run, at } = project('named');
  await run('compose up -d');
  writeFileSync(at('b.txt'), 'new');
  expect((await run('deploy --dry-run')).out).toContain('content of ./backups');
  expect((await run('compose up -d')).out).toContain('content of ./backups');
});

it('a plain bind mount stays one when its folder has become small', async () => {
  const { run, at } = project('shrunk', { volumes: ['./backups:/in:ro'], restart: 'always' });
  writeFileSync(at('large'), Buffer.alloc(2_000_000));
  await run('compose up -d');
  rmSync(at('large'));
  for (const line of ['compose up -d', 'deploy']) {
    const { out, err } = await run(line);
    expect(out).toContain('unchanged');
    expect(err).not.toMatch(/copied|stack config/);
  }
});

it('a folder with a link that leads out of it is copied', async () => {
  const { run, at } = project('linked');
  expect((await run('compose up -d')).err).not.toContain('./backups');
  symlinkSync('../compose.yaml', at('link'));
  expect((await run('compose up -d')).err).toContain('./backups');
});

it('advises no copy of the folder that the image is built from', async () => {
  const { at } = project('sources', { build: '.', volumes: ['.:/app', './backups:/data'] });
  writeFileSync(at('rows'), 'rows');
  const { code, err } = await shoal(['deploy'], { socket: mesh.socket, cwd: at('..') });
  const refusalOf = (path: string) => err.split('\n').find((line) => line.includes(`in place of ${path} `));
  expect(code).toBe(1);
  expect(refusalOf('.'), err).toContain('remove the mount');
  expect(refusalOf('.')).not.toContain('shoal volume restore');
  expect(refusalOf('./backups')).toContain('shoal volume restore');
});

it('only `shoal deploy` holds back dumps, and says so', () => {
  const { load, at } = project('dumps');
  writeFileSync(at('latest.sql'), 'rows');
  expect(load().notes.map(({ kind }) => kind)).toContain('dumps');
  expect([load().files.length, load(true).files.length]).toEqual([0, 1]);
});

it('a folder under `configs:` is always a copy', () => {
  const { load, at } = project('fixed', { configs: ['all'] });
  writeFileSync(at('latest.sql'), 'rows');
  expect(load().files).toMatchObject([{ folder: [{ path: 'latest.sql' }] }]);
  expect(load(true).projectPaths.size).toBe(0);
  writeFileSync(at('large'), Buffer.alloc(2_000_000));
  expect(load).toThrow('configs.all.file');
});

it.each([
  ['compose start', 'woken'],
  ['start roused', 'roused'],
])('`%s` names an outdated copy, but not a mounted path', async (line, name) => {
  const { run, at } = project(name);
  for (const deploy of ['compose up -d', 'deploy']) {
    await run(deploy);
    await run('compose stop');
    writeFileSync(at('b.txt'), deploy);
    const { err } = await run(line);
    expect(err.includes('./backups'), err).toBe(deploy === 'deploy');
  }
});

it('one note names the service whose mounted paths become copies', async () => {
  const { run, at } = project('turned', { volumes: ['./backups/a:/a:ro', './backups/b:/b:ro'] });
  for (const name of ['a', 'b']) writeFileSync(at(name), name);
  await run('compose up -d');
  const notes = (await run('deploy')).err.match(/.*compose up.*/g);
  expect(notes).toEqual([expect.stringContaining('turned_web')]);
});

it('a writable path has a row in `volume ls` only while a service uses it', async () => {
  const { run, at } = project('written', { volumes: ['./backups:/out'] });
  await run('compose up -d');
  expect((await run('volume ls')).out).toContain(at(''));
  await run('compose down');
  const { out, err } = await run('volume ls');
  expect([out, err].map((text) => text.includes(at('')))).toEqual([false, true]);
  expect((await run('volume ls --json')).out).toContain(at(''));
});
