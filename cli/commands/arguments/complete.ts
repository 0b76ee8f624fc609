/** Completes a command line: commands and flags from their definitions, names from the agent. */

import { Command, type Option } from 'commander';
import type { Context } from '../../connection/context.ts';
import { COMMANDS } from '../index.ts';
import { addSynonyms, GLOBAL_VALUE_FLAGS, subcommandNamed } from './other-words.ts';

/** timeout for fetching names; short, since the user has just pressed the Tab key */
const NAMES_MS = 700;
const GLOBAL_FLAGS = ['--json', '--socket', '-H', '--help'];

type Named = 'service' | 'host' | 'stack' | 'task' | 'volume' | 'config' | 'secret';

const LISTS: Record<Named, (context: Context) => Promise<string[]>> = {
  service: async (context) => (await context.call('GET /services', {})).data.map(({ name }) => name),
  host: async (context) =>
    (await context.call('GET /hosts', {})).data.flatMap(({ name, state }) => (state === 'left' ? [] : name)),
  task: async (context) => (await context.call('GET /tasks', {})).data.map(({ name }) => name),
  stack: async (context) =>
    (await context.call('GET /services', {})).data.flatMap(({ stack }) => stack ?? []),
  volume: async (context) => (await context.call('GET /volumes', {})).data.map(({ name }) => name),
  config: (context) => filesOf(context, 'config'),
  secret: (context) => filesOf(context, 'secret'),
};

const filesOf = async (context: Context, kind: 'config' | 'secret'): Promise<string[]> =>
  (await context.call('GET /files/:kind', { params: { kind } })).data.map(({ name }) => name);

/** Kinds of names that an argument or a flag's value accepts, by its name in the command's definition. */
const KINDS: Readonly<Record<string, readonly Named[]>> = {
  service: ['service'],
  services: ['service'],
  stack: ['stack'],
  host: ['host'],
  volume: ['volume'],
  volumes: ['volume'],
  'stack|volume': ['stack', 'volume'],
  'service|stack': ['service', 'stack'],
  config: ['config'],
  secret: ['secret'],
  configs: ['config'],
  secrets: ['secret'],
  target: ['service', 'task'],
  targets: ['service'],
  names: ['service', 'stack', 'host'],
  name: ['service', 'stack', 'host', 'task'],
};

/** `words`: everything after the program's name. The last word is the one to complete, and may be empty. */
export const complete = async (words: readonly string[], context: Context): Promise<string[]> => {
  const current = words.at(-1) ?? '';
  if (GLOBAL_VALUE_FLAGS.includes(words.at(-2) ?? '')) return [];
  const before = words
    .slice(0, -1)
    .filter((word, at) => !GLOBAL_FLAGS.includes(word) && !GLOBAL_VALUE_FLAGS.includes(words[at - 1] ?? ''));
  const found = await candidates(before, current, context);
  return found.filter((candidate) => candidate.startsWith(current)).sort();
};

const candidates = async (
  before: readonly string[],
  current: string,
  context: Context,
): Promise<readonly string[]> => {
  const [name = '', ...rest] = before;
  if (name === '') return current.startsWith('-') ? GLOBAL_FLAGS : visible();
  const found = await define(name);
  if (!found) return [];
  const { command, words } = descend(found, rest);
  if (current.startsWith('-')) return [...flagsOf(command), ...GLOBAL_FLAGS];
  const option = optionBefore(command, words.at(-1));
  if (option) return named(command, /<(\w+)>/.exec(option.flags)?.[1], context);
  const given = positionals(command, words);
  const subs = given.length === 0 ? command.commands.map((sub) => sub.name()) : [];
  return [...subs, ...(await names(command, given, context))];
};

const visible = (): string[] => Object.keys(COMMANDS).filter((name) => !name.startsWith('_'));

const define = async (name: string): Promise<Command | undefined> => {
  const entry = Object.entries(COMMANDS).find(([known]) => known === name)?.[1];
  if (!entry) return undefined;
  const command = new Command(name);
  const module = await entry.load();
  module.define(command, async () => undefined);
  addSynonyms(command);
  return command;
};

/** Finds the innermost command, such as `drain` of `host drain ...`, and the words after its name. */
const descend = (outer: Command, words: string[]): { command: Command; words: string[] } => {
  const at = words.findIndex((_, index) => isPositional(outer, words, index));
  const sub = subcommandNamed(outer, words[at] ?? '');
  if (!sub) return { command: outer, words };
  // The flags of `compose` choose the file whose services are completed.
  if (outer.name() === 'compose') outer.parseOptions(words.slice(0, at));
  return descend(sub, words.slice(at + 1));
};

const flagsOf = (command: Command): string[] => command.options.flatMap(({ long }) => (long ? [long] : []));

/** The option that `word` names, if its value is the next word. */
const optionBefore = (command: Command, word: string | undefined): Option | undefined =>
  command.options.find(
    ({ long, short, required }) => required && word !== undefined && [long, short].includes(word),
  );

const isPositional = (command: Command, words: readonly string[], at: number): boolean =>
  !words[at]?.startsWith('-') && !optionBefore(command, words[at - 1]);

/** Drops flags and their values. */
const positionals = (command: Command, words: readonly string[]): string[] =>
  words.filter((_, at) => isPositional(command, words, at));

const names = (command: Command, given: readonly string[], context: Context): Promise<string[]> => {
  const declared = command.registeredArguments;
  const last = declared.at(-1);
  const argument = declared[given.length] ?? (last?.variadic ? last : undefined);
  return named(command, argument?.name(), context);
};

/** Names of the mesh that fit an argument or a flag's value. Empty if the agent does not answer in time. */
const named = async ({ parent }: Command, word: string | undefined, context: Context): Promise<string[]> => {
  const kinds = KINDS[word ?? ''] ?? [];
  if (parent?.name() === 'compose' && kinds.includes('service')) {
    const { servicesInFiles } = await import('../compose/project.ts');
    return servicesInFiles(context.io, parent.opts());
  }
  const late = new Promise<string[]>((resolve) => setTimeout(resolve, NAMES_MS, []).unref());
  const lists = kinds.map((kind) => Promise.race([LISTS[kind](context).catch(() => []), late]));
  return [...new Set((await Promise.all(lists)).flat())];
};
