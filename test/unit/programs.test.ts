/** `test/programs.ts` names each program that a test starts, and only `test/packages.ts` installs any. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { FROM_CONDA, INSTALLED, TAKEN_FOR_GRANTED, UNPACKED } from '../programs.ts';

const TESTS = join(import.meta.dirname, '..');
const SOURCES = globSync('**/*.ts', { cwd: TESTS }).map((file) => ({
  file,
  text: readFileSync(join(TESTS, file), 'utf8'),
}));

/** Lists the first group of each match in the sources, with its file. */
const find = (pattern: RegExp): { file: string; name: string }[] =>
  SOURCES.flatMap(({ file, text }) => [...text.matchAll(pattern)].map(([, name = '']) => ({ file, name })));

it('each program that a test starts by name is in the list', () => {
  const known = [...Object.keys(INSTALLED), ...Object.keys(UNPACKED), ...FROM_CONDA, ...TAKEN_FOR_GRANTED];
  const byNode = find(/\b(?:spawn|execFile)(?:Sync)?\(\s*'([\w.-]+)'/g);
  const byHelper = find(/\bmust\(\s*\[\s*'([\w.-]+)'/g);
  expect(Math.min(byNode.length, byHelper.length)).toBeGreaterThan(20);
  expect([...byNode, ...byHelper].filter(({ name }) => !known.includes(name))).toEqual([]);
});

it('each package that a test downloads itself is in the list', () => {
  const known: string[] = Object.values(UNPACKED);
  expect(find(/apt-get download ([\w.-]+)/g).filter(({ name }) => !known.includes(name))).toEqual([]);
});

it('one place installs packages on this machine, and it removes none', () => {
  const installs = find(/('install', (?!'--download-only')[^\]]*'--no-install-recommends')/g);
  const elsewhere = installs.filter(({ file }) => file !== 'unit/programs.test.ts');
  expect(elsewhere).toEqual([{ file: 'packages.ts', name: expect.stringContaining("'--no-remove'") }]);
});
