/** Tables on terminals of any width: no word is lost, and no column is torn. */
import { expect, it } from 'vitest';
import { createStyle } from '../../../cli/base/output/output.ts';
import { table } from '../../../cli/base/output/table.ts';

const HEAD = ['task', 'host', 'message'];
const ROWS = [
  ['web.1', 'h1', 'port 80/tcp is taken by nginx'],
  ['web.2', 'h2', ''],
];
const at = (columns: number): string[] =>
  table(HEAD, ROWS, createStyle({ isTTY: true, columns }, { NO_COLOR: '1' })).split('\n');

it('a row is one line if it fits, and always without a terminal', () => {
  const lines = ['TASK   HOST  MESSAGE', 'web.1  h1    port 80/tcp is taken by nginx', 'web.2  h2    -'];
  expect(at(80)).toEqual(lines);
  expect(table(HEAD, ROWS, createStyle({ columns: 10 }, {})).split('\n')).toEqual(lines);
});

it('a long sentence wraps in its column, or below the row if the column is too narrow', () => {
  expect(at(36)).toEqual([
    'TASK   HOST  MESSAGE',
    'web.1  h1    port 80/tcp is taken by',
    '             nginx',
    'web.2  h2    -',
  ]);
  expect(at(26)).toEqual([
    'TASK   HOST  MESSAGE',
    'web.1  h1',
    '    port 80/tcp is taken',
    '    by nginx',
    'web.2  h2    -',
  ]);
});

it('an empty last column is left out', () => {
  expect(table(HEAD, [['web.2', 'h2', '']], createStyle({}, {}))).toBe('TASK   HOST\nweb.2  h2');
});
