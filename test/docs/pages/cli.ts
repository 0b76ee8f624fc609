/** The page of commands, from the same definitions as `shoal --help`. */

import { Command, Help } from 'commander';
import { DEFAULTS, type Default } from '../../../cli/actions/defaults.ts';
import { COMMAND_ALIASES, COMMAND_HINTS, SYNONYMS } from '../../../cli/commands/arguments/other-words.ts';
import { aliasTarget, type CommandEntry, type CommandModule } from '../../../cli/commands/command.ts';
import { COMMANDS, LISTED_COMMANDS } from '../../../cli/commands/index.ts';
import { addGlobals } from '../../../cli/main.ts';
import { type Blocks, code, fenced, linkTo, plain, sentence, table } from '../markdown.ts';

const help = new Help();

const optionRows = ({ options }: Command): string[][] =>
  options
    .filter(({ hidden }) => !hidden)
    .map((option) => [
      code(option.flags),
      plain(`${help.optionDescription(option)}${option.mandatory ? ' (required)' : ''}`),
    ]);

const isSpelling = (command: Command): boolean => aliasTarget(command.description()) !== undefined;

/**
 * Leaves out the characters that zsh would act on in a pasted comment. `../comments.test.ts` explains why.
 */
function commentOf(purpose: string): string {
  const words = purpose.replaceAll("'", '’').replaceAll(';', ',').replace(/[`()]/g, '');
  return `# ${words}`;
}

/** Describes a command, and then its subcommands one level deeper. */
function section(command: Command, words: string, examples: CommandModule['examples']): Blocks {
  const rows = [
    ...command.registeredArguments.map((one) => [code(one.name()), plain(help.argumentDescription(one))]),
    ...optionRows(command),
  ];
  const usage = command.usage().replace(command.options.length === 0 ? '[options]' : '', '');
  const lines = examples.flatMap(([line, purpose]) => [commentOf(purpose), line]);
  return [
    `${'#'.repeat(words.split(' ').length + 1)} ${words}`,
    sentence(command.description()),
    code(`${words} ${usage.trim()}`.trim()),
    table(['argument or option', 'meaning'], rows),
    lines.length > 0 ? fenced('sh', ...lines) : '',
    ...command.commands
      .filter((sub) => !isSpelling(sub))
      .flatMap((sub) => section(sub, `${words} ${sub.name()}`, [])),
  ];
}

async function defined(name: string, { summary, load }: CommandEntry): Promise<Command> {
  const command = new Command(name).description(summary);
  (await load()).define(command, async () => {});
  return command;
}

async function commandBlocks(name: string, entry: CommandEntry): Promise<Blocks> {
  const { heading, isHere, load } = entry;
  const { examples } = await load();
  const command = await defined(name, entry);
  return [
    heading === undefined ? '' : `## ${heading.replace(/:$/, '')}`,
    ...section(command, `shoal ${name}`, examples),
    isHere ? 'This command acts on the machine where it runs: it refuses `-H` and ignores `SHOAL_HOST`.' : '',
    name === 'agent' ? '[Agent settings](agent.md) lists the flags.' : '',
  ];
}

type Spelling = [other: string, taught: string];

/** Lists the other spellings among a command, its flags and its subcommands. */
function spellingsOf(command: Command, words: string): Spelling[] {
  const taught = aliasTarget(command.description());
  const ofFlags = command.options.flatMap(({ short, long, description }): Spelling[] => {
    const meant = aliasTarget(description);
    return meant === undefined
      ? []
      : [short, long].filter(Boolean).map((flag) => [`${words} ${flag}`, meant]);
  });
  if (taught !== undefined) return [[words, taught], ...(command.parent ? [] : ofFlags)];
  return [...ofFlags, ...command.commands.flatMap((sub) => spellingsOf(sub, `${words} ${sub.name()}`))];
}

async function allSpellings(): Promise<Spelling[]> {
  const entries = Object.entries<CommandEntry>(COMMANDS);
  const commands = await Promise.all(entries.map(([name, entry]) => defined(name, entry)));
  return [
    ...commands.flatMap((command) => spellingsOf(command, `shoal ${command.name()}`)),
    ...Object.entries(COMMAND_ALIASES).map(([word, meant]): Spelling => [`shoal ${word}`, `shoal ${meant}`]),
    ...SYNONYMS.flatMap(([taught, ...others]) =>
      others.map((other): Spelling => [`shoal COMMAND ${other}`, `shoal COMMAND ${taught}`]),
    ),
  ];
}

/** Makes a table with one row for each taught spelling, in alphabetical order. */
function spellingTable(head: string[], spellings: readonly Spelling[]): string {
  const byTaught = Map.groupBy(spellings, ([, taught]) => taught);
  const rows = [...byTaught]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([taught, alike]) => [alike.map(([other]) => code(other)).join(', '), code(taught)]);
  return table(head, rows);
}

const JOB_COMMANDS: Record<string, string> = { deploy: '`deploy`, `up`', exec: '`exec`, `run`' };

const defaultRows = (): string[][] =>
  Object.entries(DEFAULTS).flatMap(([job, rows]) =>
    Object.values<Default>(rows).map(({ what, shoal, compose }) => [
      JOB_COMMANDS[job] ?? code(job),
      what,
      shoal ? 'yes' : 'no',
      compose ? 'yes' : 'no',
    ]),
  );

export async function cli(): Promise<Blocks> {
  const program = new Command();
  addGlobals(program, {});
  const described = Object.entries<CommandEntry>(COMMANDS).filter(
    ([, { summary }]) => summary !== '' && aliasTarget(summary) === undefined,
  );
  return [
    '# Commands',
    '`shoal` talks to the agent of one host, and any host of the mesh will do. `shoal COMMAND --help` prints what this page says, and `shoal help --all` lists every command.',
    table(
      ['command', 'purpose'],
      LISTED_COMMANDS.map(([name, { summary }]) => [linkTo(`shoal ${name}`, code(name)), plain(summary)]),
    ),
    '## Global options',
    'These options may stand before or after the command. `NO_COLOR=1` switches colours off. [Scripts and `--json`](json.md) has the documents and the exit codes.',
    table(['option', 'meaning'], optionRows(program)),
    ...(await Promise.all(described.map(([name, entry]) => commandBlocks(name, entry)))).flat(),
    '## Defaults of shoal and shoal compose',
    '`shoal X` and `shoal compose X` do the same work. They differ in how you name things, and in these defaults:',
    table(['command', 'what it does', '`shoal`', '`shoal compose`'], defaultRows()),
    "`-d` differs too: `deploy -d` doesn't wait, while `up -d` waits and only leaves out the logs. `compose down` asks before it drops a domain, while `stack rm` tells you afterwards.",
    '## Other spellings',
    'The help and the manual teach one spelling for each task. The spellings on the left work too, so you can keep your scripts and your habits from Docker.',
    spellingTable(['other spelling', 'the same as'], await allSpellings()),
    '## Commands of other tools',
    "These words don't run anything, but shoal answers with the command to use:",
    spellingTable(['if you look for', 'use'], Object.entries(COMMAND_HINTS)),
  ];
}
