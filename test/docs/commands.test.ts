/**
 * Each `shoal` line in a code block of the manual names a real command, and only flags that this command has.
 */

import { Command } from 'commander';
import { expect, test } from 'vitest';
import { addSynonyms, subcommandNamed } from '../../cli/commands/arguments/other-words.ts';
import { aliasTarget } from '../../cli/commands/command.ts';
import { COMMANDS } from '../../cli/commands/index.ts';
import { addGlobals } from '../../cli/main.ts';
import { readTree } from '../style/tree.ts';
import { outlinesOf } from './outline.ts';

const program = new Command('shoal').enablePositionalOptions();
addGlobals(program, {});
for (const [name, { load }] of Object.entries(COMMANDS))
  (await load()).define(program.command(name), async () => {});
program.commands.forEach(addSynonyms);

const FRONT_PAGES = ['README.md', 'site/front.md'];

/** A call ends at a comment, a pipe, a redirection or `--`. */
const CALL = /(?:^ *(?:\$ )?(?:\w+=\S+ )?|\| |&& )shoal ((?:(?! [#|<>&]| -- ).)*)/gm;
const QUOTED = /'[^'\n]*'|"[^"\n]*"/g;
/** The other words of these commands belong to another program. */
const PASSING_ON = ['agent', 'exec'];

/** `-it` stands for `-i -t`. */
const singleFlags = (word: string): string[] =>
  /^-[a-z]{2,}$/i.test(word) ? [...word.slice(1)].map((letter) => `-${letter}`) : [word];

/** The help hides it, although it is no other spelling of a command. */
const isUntaught = (parent: Command, command: Command): boolean =>
  !parent.createHelp().visibleCommands(parent).includes(command) && !aliasTarget(command.description());

function faultOf(call: string): string | undefined {
  let command = program;
  const words = call.split(/ +/).flatMap(singleFlags).values();
  for (const word of words) {
    if (word.startsWith('-')) {
      const option = [...command.options, ...program.options].find(({ short, long }) =>
        [short, long].includes(word),
      );
      if (option === undefined && word !== '-') return `${call}: there is no ${word}`;
      if (option?.required) words.next();
      continue;
    }
    const next = subcommandNamed(command, word);
    if (next === undefined && word !== '' && command.registeredArguments.length === 0)
      return `${call}: ${command.name()} takes no ${word}`;
    if (next && isUntaught(command, next)) return `${call}: the help hides ${word}`;
    command = next ?? command;
    if (PASSING_ON.includes(command.name())) break;
  }
  return undefined;
}

const callsIn = (text: string): string[] =>
  [...text.replace(QUOTED, 'TEXT').matchAll(CALL)].map(([, call = '']) => call.trim());

test('the manual shows only real commands and flags', () => {
  const calls = [...outlinesOf(readTree())]
    .filter(([path]) => FRONT_PAGES.includes(path) || path.startsWith('docs/'))
    .flatMap(([path, { blocks }]) =>
      blocks.flatMap(({ language, line, text }) => {
        const typed = text.split('\n').filter((one) => language === 'sh' || one.startsWith('$ '));
        return callsIn(typed.join('\n')).map((call) => ({ place: `${path}:${line}`, fault: faultOf(call) }));
      }),
    );
  for (const path of [...FRONT_PAGES, 'docs/'])
    expect(
      calls.filter(({ place }) => place.startsWith(path)),
      path,
    ).not.toEqual([]);
  expect(calls.filter(({ fault }) => fault !== undefined)).toEqual([]);
});

test.each([
  ['an unknown command', 'shoal volumes', 'shoal takes no volumes'],
  ['an unknown subcommand', '$ shoal volume create', 'volume takes no create'],
  ['the flag of another command', 'cat a | shoal -H ssh://h1 volume rm a --to h2  # x', 'there is no --to'],
])('the check finds %s', (_, line, fault) => {
  expect(callsIn(line).map(faultOf)).toEqual([expect.stringContaining(fault)]);
});
