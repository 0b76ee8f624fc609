/**
 * Records the commands and flags in the help of the real Compose. Run it with `node` after the version of
 * `COMPOSE` has changed.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { COMPOSE } from '../../hosts/compose.ts';

const helpOf = (...words: string[]): string =>
  execFileSync(COMPOSE.path, [...words, '--help'], { encoding: 'utf8' });

const flagsIn = (help: string): string[] =>
  [...help.matchAll(/^ {2}(?:(-\w), | {4})(--[\w-]+)/gm)].flatMap(([, short, long = '']) =>
    short ? [short, long] : long,
  );

const fetched = await COMPOSE.fetch();
if (!fetched.ok) throw new Error(fetched.why);
const commands = helpOf().match(/(?<=^ {2})[a-z]+(?= {2})/gm) ?? [];
const lines = [
  ['compose', ...flagsIn(helpOf())],
  ...commands.map((name) => [name, ...flagsIn(helpOf(name))]),
];
writeFileSync(join(import.meta.dirname, 'names.txt'), lines.map((words) => `${words.join(' ')}\n`).join(''));
