/** The interface of a command's module, and parts that several commands share. */
import type { Command } from 'commander';
import type { Context } from '../connection/context.ts';

/** Does the work of a command and returns its exit code; nothing means 0. */
export type Job = (context: Context) => Promise<number | undefined> | Promise<void>;

/**
 * Runs a job with the agent that the command line names. `isHere` means the same as in `CommandEntry`, but
 * for one subcommand.
 */
export type Act = (job: Job, isHere?: boolean) => Promise<void>;

export interface CommandModule {
  /**
   * example command lines for the help, each with its purpose; empty if the command prints a help of its own
   */
  examples: readonly (readonly [line: string, purpose: string])[];
  /** Adds arguments, options and the action. */
  define(command: Command, act: Act): void;
}

export interface CommandEntry {
  /** heading above this command, in the manual and in `shoal help --all` */
  heading?: string;
  /**
   * its section in `shoal help`; the section `name` shows no summaries. Absent: only `shoal help --all` lists
   * it
   */
  shown?: 'everyday' | 'kind' | 'name';
  /** what the command does; `sameAs(...)` for an alias, which no help lists */
  summary: string;
  /** only shoal itself runs the command, so neither the help nor hints name it */
  isHidden?: boolean;
  /** the command changes this machine: -H is refused, and SHOAL_HOST is ignored */
  isHere?: boolean;
  /** the command changes the host that receives it, so that host must not be chosen by a context */
  isOfOneHost?: boolean;
  /**
   * exit code of a streaming command whose reader has closed the pipe: 0 if it only displays, else that of
   * SIGPIPE
   */
  whenUnheard?: 0 | 141;
  /** imports the module only when the command runs, so that shoal starts fast */
  load: () => Promise<CommandModule>;
}

/** Help for arguments that take several kinds of names. The agent looks for a name in this order. */
export const NAMES_HELP =
  'SERVICE, SERVICE.REPLICA, STACK or HOST; write stack:NAME or host:NAME if a service has the same name';

/** Help for arguments that take a service or a stack. */
export const STACKS_HELP = 'SERVICE or STACK; write stack:NAME if a service has the same name';

const SAME_AS = 'the same as ';

/** Describes a command or flag as an alias of `taught`, the spelling that the help lists. */
export const sameAs = (taught: string): string => `${SAME_AS}\`${taught}\``;

/** Returns the command that a description from `sameAs` refers to, or undefined for any other description. */
export const aliasTarget = (description: string): string | undefined =>
  description.startsWith(SAME_AS) ? description.slice(SAME_AS.length).replaceAll('`', '') : undefined;

/** Adds a subcommand that has a module of its own. */
export function subcommand(
  parent: Command,
  name: string,
  summary: string,
  module: CommandModule,
  act: Act,
): void {
  const command = parent.command(name).description(summary);
  module.define(command, act);
  command.addHelpText('after', exampleText(module.examples));
}

/**
 * Adds a hidden subcommand that is an alias of the command `of`. `prefix` is put before each name in its
 * arguments.
 */
export function addAliasCommand(
  parent: Command,
  name: string,
  of: string,
  module: CommandModule,
  act: Act,
  prefix?: string,
): void {
  const command = parent.command(name, { hidden: true }).description(sameAs(`shoal ${of}`));
  module.define(command, act);
  const [names] = command.registeredArguments;
  if (prefix === undefined || !names) return;
  const full = (text: string): string => (text.startsWith(prefix) ? text : prefix + text);
  names.argParser<string | string[] | undefined>((text, earlier) =>
    names.variadic ? [...(earlier ?? []), full(text)] : full(text),
  );
}

/** Collects the values of an option that may be repeated. */
export const collect = (value: string, earlier: string[] | undefined): string[] => [
  ...(earlier ?? []),
  value,
];

/** Formats the examples at the end of a command's help. */
export const exampleText = (examples: CommandModule['examples']): string => {
  if (examples.length === 0) return '';
  const width = Math.max(...examples.map(([line]) => line.length));
  const lines = examples.map(([line, purpose]) => `  ${line.padEnd(width)}  ${purpose}`);
  return `\nExamples:\n${lines.join('\n')}`;
};
