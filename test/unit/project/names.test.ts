/**
 * Every command and flag in Compose's help is mapped or refused by name. `record-names.ts` writes
 * `names.txt`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { expect, it } from 'vitest';
import { refusalOf } from '../../../cli/commands/arguments/refusals.ts';
import { define } from '../../../cli/commands/compose.ts';

const compose = new Command('compose');
define(compose, async () => {});

const recorded = readFileSync(join(import.meta.dirname, 'names.txt'), 'utf8')
  .trim()
  .split('\n');
const rows = recorded.map((line) => line.split(' ')).map(([name = '', ...flags]) => ({ name, flags }));

it('the list has the commands and their flags', () => {
  expect(rows.length).toBeGreaterThan(30);
  expect(rows).toContainEqual({ name: 'up', flags: expect.arrayContaining(['-d', '--detach', '--wait']) });
});

it.each(rows)('$name and each of its flags are either mapped or refused', ({ name, flags }) => {
  const command = [compose, ...compose.commands].find((one) => one.name() === name);
  expect(refusalOf(compose, name) === undefined).toBe(command !== undefined);
  if (!command) return;
  const mapped = command.options.flatMap(({ short, long }) => [short, long]);
  expect(flags.filter((flag) => !mapped.includes(flag) && !refusalOf(command, flag))).toEqual([]);
});
