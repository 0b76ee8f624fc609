/** The words after `npm test` choose the files that run. */

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { keptFlags, npmSettings, requestOf } from '../flags.ts';
import { foldersOf, planOf, testFilesIn } from '../plan.ts';

const FOLDERS = ['docs', 'hosts', 'long/network', 'long/volumes', 'new', 'unit'];
const FILES = [...FOLDERS.map((folder) => `test/${folder}/a.test.ts`), 'test/hosts/two-hosts.test.ts'];

it.each([
  ['', [['new'], ['unit', 'docs'], ['hosts']]],
  ['quick', [['unit', 'docs']]],
  ['slow', [['hosts']]],
  ['hosts unit', [['unit'], ['hosts']]],
  ['long', [['long/network', 'long/volumes']]],
  ['long volumes', [['long/volumes']]],
])('npm test %s', (line, runs) => {
  expect(planOf(line.split(' ').filter(Boolean), FILES)).toMatchObject({ runs });
});

it.each([
  ['long nets', "npm test long: there is no topic 'nets'; choose among network, volumes"],
  [
    'network',
    "npm test: there is no folder 'network'; choose among quick, slow, long, docs, hosts, new, unit",
  ],
  ['quick long', "npm test: 'long' must come first: npm test long [TOPIC...]"],
])('npm test %s is refused in one line', (line, said) => {
  expect(planOf(line.split(' '), FILES)).toBe(said);
});

it('runs virtual machines alone and last, with more time', () => {
  const files = [...FILES, 'test/long/vm/a.test.ts'];
  const runs = [['long/network', 'long/volumes'], ['long/vm']];
  expect(planOf(['long'], files)).toMatchObject({ runs, deadlineMinutes: 270 });
  expect(planOf(['long', 'vm'], files)).toMatchObject({ runs: [['long/vm']] });
});

it.each([
  ['long data', { words: ['long', 'data'], isAgain: false, isDryRun: false }],
  ['long --again', { words: ['long'], isAgain: true }],
  ['long --changed', { words: ['long'], changed: null }],
  ['long --changed HEAD~2', { words: ['long'], changed: 'HEAD~2' }],
  ['long HEAD~2 --changed', { words: ['long'], changed: 'HEAD~2' }],
  ['long --changed=v1 --dry-run', { words: ['long'], changed: 'v1', isDryRun: true }],
])('reads the flags of npm test %s', (line, request) => {
  expect(requestOf(line.split(' '))).toMatchObject(request);
});

it.each([
  ['long --cont', 'there is no flag --cont;'],
  ['--changed', "--changed goes with 'long'"],
  ['long data --changed=v1', 'takes one commit'],
])('refuses the flags of npm test %s', (line, said) => {
  expect(requestOf(line.split(' '))).toContain(said);
});

it.each([
  [{ npm_config_changed: 'true' }, ['--changed']],
  [{ npm_config_changed: 'HEAD~1' }, ['--changed=HEAD~1']],
  [{ npm_config_again: 'true', npm_config_dry_run: 'true' }, ['--again', '--dry-run']],
  [{ npm_config_resume: 'true', npm_config_change: 'v1' }, ['--resume', '--change=v1']],
  [{ npm_config_yes: 'true', npm_config_color: 'always', npm_config_nodedir: '/usr', CI: 'true' }, []],
])('restores the flags that npm has kept as %o', (env, flags) => {
  expect(keptFlags(env, () => ['yes', 'color', 'dry-run'])).toEqual(flags);
});

it('asks npm for its own settings', () => {
  expect(npmSettings()).toEqual(expect.arrayContaining(['yes', 'color']));
});

it('finds the folders that hold tests', () => {
  const found = foldersOf(testFilesIn(join(import.meta.dirname, '../..')));
  expect(found).toEqual(expect.arrayContaining(['unit', 'hosts']));
  expect(found).not.toContain('bench');
  expect(found).not.toContain('long');
});
