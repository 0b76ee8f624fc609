/** Command names that users of other tools are likely to try. */
import type { Command } from 'commander';

/** Read-only commands with one clear meaning. Each runs as the shoal command beside it. */
export const COMMAND_ALIASES: Readonly<Record<string, string>> = {
  configs: 'config ls',
  containers: 'ps',
  cron: 'job ls',
  describe: 'inspect',
  images: 'image ls',
  info: 'status',
  jobs: 'job ls',
  list: 'ps',
  log: 'logs',
  ls: 'ps',
  members: 'host ls',
  networks: 'network ls',
  node: 'host',
  nodes: 'host ls',
  secrets: 'secret ls',
  show: 'inspect',
  stats: 'top',
  tasks: 'ps',
  volumes: 'volume ls',
};

/**
 * Commands that would change something, or have several meanings. They fail with a hint at the shoal command.
 */
export const COMMAND_HINTS: Readonly<Record<string, string>> = {
  apply: 'shoal deploy',
  build: 'shoal compose build',
  create: 'shoal deploy',
  delete: 'shoal service rm',
  down: 'shoal compose down',
  drain: 'shoal host drain HOST',
  export: 'shoal stack config STACK',
  get: 'shoal inspect',
  kill: 'shoal stop',
  pause: 'shoal stop',
  port: 'shoal compose port SERVICE PORT',
  'port-forward': 'shoal forward SERVICE PORT',
  pull: 'shoal compose pull',
  remove: 'shoal service rm',
  shell: 'shoal exec -it TASK sh',
  ssh: 'shoal exec -it TASK sh',
  up: 'shoal compose up -d',
  upgrade: 'shoal host upgrade',
};

/** Names of subcommands that mean the same. The help teaches the first of each list. */
export const SYNONYMS = [
  ['ls', 'list'],
  ['rm', 'remove'],
  ['inspect', 'show', 'describe'],
];

/** Lets the subcommands of a command answer to their synonyms. */
export function addSynonyms({ commands }: Command): void {
  for (const command of commands) {
    const words = SYNONYMS.find((synonyms) => synonyms.includes(command.name())) ?? [];
    command.aliases(words.filter((word) => word !== command.name()));
  }
}

export const subcommandNamed = ({ commands }: Command, word: string): Command | undefined =>
  commands.find((command) => command.name() === word || command.aliases().includes(word));

export const GLOBAL_VALUE_FLAGS = ['--socket', '-H'];

/** Replaces an alias by its command. `volumes ls` becomes `volume ls`, without a second `ls`. */
export function expandAlias(args: readonly string[]): readonly string[] {
  const at = args.findIndex(
    (word, index) =>
      !word.startsWith('-') && word !== 'help' && !GLOBAL_VALUE_FLAGS.includes(args[index - 1] ?? ''),
  );
  const word = args[at] ?? '';
  if (/^(host|service|stack)s$/.test(word) && args[at + 1] === 'ls') return args.toSpliced(at + 1, 1);
  if (!Object.hasOwn(COMMAND_ALIASES, word)) return args;
  const words = COMMAND_ALIASES[word]?.split(' ') ?? [];
  return args.toSpliced(at, 1, ...(/^[a-z]/.test(args[at + 1] ?? '') ? words.slice(0, 1) : words));
}
