/** Each test file runs in exactly one tier, and `.ci/run` passes only if both tiers do. */
import { execFileSync, spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { planOf, testFilesIn } from '../plan.ts';
import { hostProgramsFor, programsFor } from '../programs.ts';
import { ALWAYS_FIRST, noteOnSlowFiles, SLOW_FILES } from '../tiers.ts';

const ROOT = join(import.meta.dirname, '../..');
const ALL = testFilesIn(ROOT);

function filesOf(words: string[], all = ALL): string[] {
  const plan = planOf(words, all);
  if (typeof plan === 'string') throw new Error(plan);
  return plan.files.filter((file) => plan.runs.flat().some((folder) => file.startsWith(`test/${folder}/`)));
}

it('each test file runs in exactly one of npm test, npm test slow and npm test long', () => {
  const chosen = [...filesOf([]), ...filesOf(['slow']), ...filesOf(['long'])];
  expect(chosen.sort()).toEqual(globSync('test/**/*.test.ts', { cwd: ROOT }).sort());
});

it.each([[[]], [['slow']]])('vitest runs exactly the files that the words %j choose', (words) => {
  const args = ['list', '--filesOnly', ...filesOf(words)];
  const listed = execFileSync('node_modules/.bin/vitest', args, { cwd: ROOT, encoding: 'utf8' });
  expect(listed.match(/test\/\S+\.test\.ts/g)?.sort()).toEqual(filesOf(words));
});

it.each([
  ['test/unit/new.test.ts', []],
  ['test/cli/new.test.ts', []],
  ['test/new/new.test.ts', []],
  ['test/hosts/new.test.ts', ['slow']],
  ['test/console/new.test.ts', ['slow']],
])('%s has a tier without being listed', (file, words) => {
  expect(filesOf(words, [...ALL, file])).toContain(file);
});

it('the lists of the tiers name only what exists, and agree with each other', () => {
  expect(ALWAYS_FIRST.filter((path) => !ALL.some((file) => file.startsWith(path)))).toEqual([]);
  const slow = filesOf(['slow']);
  expect(SLOW_FILES.filter((file) => !slow.includes(file))).toEqual([]);
});

it('the name of a folder chooses its files of both tiers', () => {
  expect(filesOf(['cli'])).toEqual(ALL.filter((file) => file.startsWith('test/cli/')));
});

it('quick is a part of npm test that installs nothing', () => {
  const quick = filesOf(['quick']);
  expect(quick).toContain('test/laws/merge.test.ts');
  expect(filesOf([])).toEqual(expect.arrayContaining(quick));
  expect([...programsFor(quick), ...hostProgramsFor(quick)]).toEqual([]);
});

it('npm test installs nothing that only slow tests need', () => {
  const needsOf = (files: string[]): string[] => [...programsFor(files), ...hostProgramsFor(files)];
  const ofSlow = ['chromium', 'dockerd', 'prometheus', 'spin', 'tcpdump'];
  expect(needsOf(filesOf(['slow']))).toEqual(expect.arrayContaining(ofSlow));
  expect(needsOf(filesOf([])).filter((program) => ofSlow.includes(program))).toEqual([]);
});

it('a run names the files that have grown too slow for the first tier', () => {
  const usual = [
    { file: 'test/unit/a.test.ts', ms: 5_000 },
    { file: 'test/cli/a.test.ts', ms: 15_000 },
    { file: 'test/hosts/two-hosts.test.ts', ms: 90_000 },
    { file: 'test/hosts/a.test.ts', ms: 90_000 },
    { file: 'test/long/data/a.test.ts', ms: 90_000 },
  ];
  const grown = [
    { file: 'test/unit/b.test.ts', ms: 15_000 },
    { file: 'test/cli/b.test.ts', ms: 90_000 },
  ];
  expect(noteOnSlowFiles(usual)).toBe('');
  expect(
    noteOnSlowFiles([...usual, ...grown])
      .split('\n')
      .slice(1),
  ).toEqual(['    90.0 s  test/cli/b.test.ts', '    15.0 s  test/unit/b.test.ts']);
});

const PASSES = 'echo "10 passed, 0 failed, 1 skipped"';
const FAILS = 'echo "8 passed, 2 failed"; exit 1';
const BREAKS_OFF = 'exit 137';

it.each([
  [PASSES, PASSES, '20 passed, 0 failed', 0],
  [FAILS, PASSES, '18 passed, 2 failed', 1],
  [PASSES, FAILS, '18 passed, 2 failed', 1],
  [BREAKS_OFF, PASSES, '10 passed, 1 failed', 1],
])('.ci/run adds up a first tier that does `%s` and a slow one that does `%s`', (first, slow, last, code) => {
  const bin = mkdtempSync(join(tmpdir(), 'shoal-ci-'));
  onTestFinished(() => rmSync(bin, { recursive: true }));
  const npm = `#!/bin/sh\ncase "$*" in\ntest) ${first};;\n'test slow') ${slow};;\nesac\n`;
  writeFileSync(join(bin, 'npm'), npm, { mode: 0o755 });
  const env = { PATH: `${bin}:${process.env.PATH}` };
  const { status, stdout } = spawnSync(join(ROOT, '.ci/run'), { env, encoding: 'utf8' });
  expect([stdout.trimEnd().split('\n').at(-1), status]).toEqual([last, code]);
});
