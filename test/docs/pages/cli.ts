/** The page of commands, from the same definitions as `shoal --help`. */
import { Command, Help } from 'commander';
import { GUESSES, OTHER_WORDS, SYNONYMS } from '../../../cli/arguments/other-words.ts';
import { type CommandEntry, type CommandModule, SAME_AS } from '../../../cli/commands/command.ts';
import { COMMANDS } from '../../../cli/commands/index.ts';
import { addGlobals } from '../../../cli/main.ts';
import { type Blocks, code, fenced, linkTo, plain, sentence, table } from '../markdown.ts';

const help = new Help();

const optionRows = ({ options }: Command): string[][] =>
  options.map((option) => [
    code(option.flags),
    plain(`${help.optionDescription(option)}${option.mandatory ? ' (required)' : ''}`),
  ]);

const isSpelling = (command: Command): boolean => command.description().startsWith(SAME_AS);

/** Leaves out the characters that zsh would act on in a pasted comment. `../comments.test.ts` explains why. */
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
    table(
      ['spelling', 'meaning'],
      command.commands
        .filter(isSpelling)
        .map((sub) => [code(`${words} ${sub.name()}`), sub.description().replace(/:.*/, '')]),
    ),
    ...command.commands
      .filter((sub) => !isSpelling(sub))
      .flatMap((sub) => section(sub, `${words} ${sub.name()}`, [])),
  ];
}

async function commandBlocks(
  name: string,
  { heading, summary, isHere, load }: CommandEntry,
): Promise<Blocks> {
  const { define, examples } = await load();
  const command = new Command(name).description(summary);
  define(command, async () => {});
  return [
    heading === undefined ? '' : `## ${heading.replace(/:$/, '')}`,
    ...section(command, `shoal ${name}`, examples),
    isHere ? 'This command acts on the machine where it runs: it refuses `-H` and ignores `SHOAL_HOST`.' : '',
    name === 'agent' ? '[Agent settings](agent.md) lists the flags.' : '',
  ];
}

function wordTable(head: string[], meanings: Readonly<Record<string, string>>, start = ''): string {
  const byCommand = Map.groupBy(Object.keys(meanings), (word) => start + meanings[word]);
  return table(
    head,
    [...byCommand].map(([command, words]) => [words.map(code).join(', '), code(command)]),
  );
}

export async function cli(): Promise<Blocks> {
  const entries = Object.entries<CommandEntry>(COMMANDS).filter(([, { isHidden }]) => !isHidden);
  const program = new Command();
  addGlobals(program, {});
  return [
    '# Commands',
    '`shoal` talks to the agent of one host, and any host of the mesh will do. `shoal COMMAND --help` prints what this page says.',
    table(
      ['command', 'purpose'],
      entries.map(([name, { summary }]) => [linkTo(`shoal ${name}`, code(name)), plain(summary)]),
    ),
    '## Global options',
    'These options may stand before or after the command. `NO_COLOR=1` switches colours off. [Scripts and `--json`](json.md) has the documents and the exit codes.',
    table(['option', 'meaning'], optionRows(program)),
    ...(await Promise.all(entries.map(([name, entry]) => commandBlocks(name, entry)))).flat(),
    '## Commands of other tools',
    `These subcommands mean the same: ${SYNONYMS.map((words) => words.map(code).join(', ')).join('; ')}. These words run too:`,
    wordTable(['word', 'runs'], GUESSES, 'shoal '),
    'For these, shoal only names its command:',
    wordTable(['if you look for', 'use'], OTHER_WORDS),
  ];
}
