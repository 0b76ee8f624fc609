/** The words after `npm test` choose the folders that run. */
import { dirname } from 'node:path';
import { expect, it } from 'vitest';
import { foldersIn, planOf } from '../plan.ts';

const FOLDERS = ['docs', 'hosts', 'long/network', 'long/volumes', 'new', 'unit'];

it.each([
  ['', [['new'], ['unit', 'docs'], ['hosts']]],
  ['quick', [['unit', 'docs']]],
  ['hosts unit', [['unit'], ['hosts']]],
  ['long', [['long/network', 'long/volumes']]],
  ['long volumes', [['long/volumes']]],
])('npm test %s', (line, runs) => {
  expect(planOf(line.split(' ').filter(Boolean), FOLDERS)).toMatchObject({ runs });
});

it.each([
  ['long nets', "npm test long: there is no topic 'nets'; choose among network, volumes"],
  ['network', "npm test: there is no folder 'network'; choose among quick, long, docs, hosts, new, unit"],
  ['quick long', "npm test: 'long' must come first: npm test long [TOPIC...]"],
])('npm test %s is refused in one line', (line, said) => {
  expect(planOf(line.split(' '), FOLDERS)).toBe(said);
});

it('finds the folders that hold tests', () => {
  const found = foldersIn(dirname(import.meta.dirname));
  expect(found).toEqual(expect.arrayContaining(['unit', 'hosts']));
  expect(found).not.toContain('bench');
  expect(found).not.toContain('long');
});
