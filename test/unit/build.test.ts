/** The name of a build: its commit, and a digest of sources that git cannot vouch for. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { buildOf } from '../../cli/setup/bundle/build.ts';

let root: string;
let commit: string;

const git = (...args: string[]): string =>
  execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.org', ...args], {
    cwd: root,
    encoding: 'utf8',
    env: { PATH: process.env.PATH },
  });

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'shoal-build-'));
  for (const folder of ['agent', 'cli/setup/bundle', 'protocol']) {
    mkdirSync(join(root, folder), { recursive: true });
    writeFileSync(join(root, folder, 'main.ts'), '');
  }
  cpSync(join(import.meta.dirname, '../../.gitattributes'), join(root, '.gitattributes'));
  writeFileSync(join(root, 'cli/setup/bundle/commit.txt'), '$Format:%H$\n');
  git('init', '--quiet');
  git('add', '.');
  git('commit', '--quiet', '-m', 'first');
  commit = git('rev-parse', 'HEAD').slice(0, 8);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});

it('a build of unchanged sources is named by its commit, also in a git hook of another repository', () => {
  writeFileSync(join(root, 'compose.yml'), 'no source');
  vi.stubEnv('GIT_DIR', join(root, 'other'));
  expect(buildOf(root)).toBe(commit);
});

it('each uncommitted change makes another build', () => {
  const builds = ['agent/main.ts', 'protocol/new.ts', 'package-lock.json'].map((file) => {
    writeFileSync(join(root, file), 'changed');
    return buildOf(root);
  });
  for (const build of builds) expect(build).toMatch(new RegExp(`^${commit}\\+[0-9a-f]{6}$`));
  expect(new Set(builds).size).toBe(3);
});

it('copies without history have the same build only if they have the same sources', () => {
  const [one = '', two = ''] = ['one', 'two'].map((name) => join(root, name));
  for (const copy of [one, two])
    for (const folder of ['agent', 'cli', 'protocol'])
      cpSync(join(root, folder), join(copy, folder), { recursive: true });
  expect(buildOf(one)).toMatch(/^nogit\+[0-9a-f]{6}$/);
  expect(buildOf(two)).toBe(buildOf(one));
  writeFileSync(join(two, 'agent/main.ts'), 'changed');
  expect(buildOf(two)).not.toBe(buildOf(one));
});

it('an archive that git made names its commit', () => {
  git('archive', '--prefix=unpacked/', '--output=all.tar', 'HEAD');
  execFileSync('tar', ['-xf', 'all.tar'], { cwd: root });
  expect(buildOf(join(root, 'unpacked'))).toMatch(new RegExp(`^${commit}\\+`));
});
