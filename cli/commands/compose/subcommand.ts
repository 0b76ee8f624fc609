/** The interface of a subcommand of `shoal compose`, and parts that several subcommands share. */
import { type Command, Option } from 'commander';
import { type Context, sayJson } from '../../connection/context.ts';
import { parseTimeout } from '../../follow/wait/settle.ts';
import type { Refusals } from '../arguments/refusals.ts';
import type { Act } from '../command.ts';
import type { Project } from './project.ts';

/** Does the work of a subcommand and returns its exit code; nothing means 0. */
type ProjectJob = (context: Context, project: Project) => Promise<number | undefined> | Promise<void>;

/** Each flag in Compose's help is defined, refused or ignored. */
export interface Subcommand {
  summary: string;
  /**
   * These flags end the command with exit code 2 before it runs: "compose ls --format is not supported:
   * REASON".
   */
  refused?: Refusals;
  /** flags that are accepted without effect, such as `--quiet-pull` or `--progress <type>` */
  ignored?: readonly string[];
  /**
   * Adds arguments, options and the action. Completion offers the file's services for an argument `service`
   * or `services`.
   */
  define(command: Command, act: (job: ProjectJob) => Promise<void>, actWithoutProject: Act): void;
}

export const NO_GRACE_PERIOD: Refusals = {
  '-t, --timeout': 'set `stop_grace_period` in the compose file',
};

export const waitTimeoutOption = (): Option =>
  new Option(
    '--wait-timeout <seconds>',
    'longest time to wait, 0 for no limit (default: 60 after the last progress)',
  ).argParser((text) => parseTimeout(text) || Number.POSITIVE_INFINITY);

/** Overrides `COMPOSE_REMOVE_ORPHANS`. */
export const keepOrphansOption = (): Option =>
  new Option('--remove-orphans=false').implies({ removeOrphans: false }).hideHelp();

export const SERVICES_HELP = 'services of the compose file (default: all)';

/** Prints one item a line, and nothing at all for an empty list, since scripts test for empty output. */
export function showLines(context: Context, lines: readonly string[]): void {
  if (context.json) sayJson(context, { data: lines });
  else if (lines.length > 0) context.say(lines.join('\n'));
}
