/**
 * `shoal logs [NAME...]`: prints the output of tasks, ended ones too. A task's standard error goes to this command's
 * standard error.
 */

import { InvalidArgumentError } from 'commander';
import { defaultsOf } from '../actions/defaults.ts';
import { type LogOptions, showLogs } from '../actions/tasks/logs.ts';
import { parseMoment } from '../base/text/moment.ts';
import type { Context } from '../connection/context.ts';
import { projectHere } from './arguments/service-names.ts';
import { parseWholeNumber } from './arguments/whole-number.ts';
import { type CommandModule, NAMES } from './command.ts';

/** As with `journalctl`, a pattern in lower case matches either case. */
const parsePattern = (text: string): RegExp => {
  try {
    return new RegExp(text, text === text.toLowerCase() ? 'i' : '');
  } catch {
    throw new InvalidArgumentError(
      'Expected a regular expression; put \\ before a special character such as ( or [.',
    );
  }
};

async function print(context: Context, names: string[], options: LogOptions): Promise<number> {
  const project = names.length === 0 && options.host === undefined ? await projectHere(context.io) : null;
  const meant = project ? [`stack:${project.stack}`] : names;
  return showLogs(context, meant, { ...defaultsOf('shoal', 'logs'), ...options });
}

export const examples: CommandModule['examples'] = [
  ['shoal logs', "show this folder's project"],
  ['shoal logs -f shop_web', 'follow all tasks of a service'],
  ['shoal logs shop_web.2 shop_db', 'show one task and another service'],
  ['shoal logs shop', 'show a whole stack'],
  ['shoal logs --previous shop_web', 'show tasks that have exited, such as after a crash'],
  ['shoal logs --grep timeout shop', 'search a stack, including its previous versions'],
  ['shoal logs --host h2', 'show all tasks on a host'],
  ['shoal logs --since 10m -n 100 shop_web', 'show at most 100 lines of each task, from the last 10 minutes'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[names...]', NAMES)
    .option('--host <host>', 'only tasks on this host')
    .option('-f, --follow', 'keep printing new lines, including those of new tasks')
    .option('-p, --previous', 'only exited tasks: the last one of each replica on each host')
    .option(
      '-n, --tail <lines>',
      'only the last lines of each task; --until and --grep then filter these lines',
      parseWholeNumber,
    )
    .option('--since <when>', 'only lines after this time, such as 10m or 2026-01-31', (text) =>
      parseMoment(text),
    )
    .option('--until <when>', 'only lines before this time', (text) => parseMoment(text))
    .option(
      '--grep <pattern>',
      'only lines that match this regular expression; case-insensitive if it is all lower case',
      parsePattern,
    )
    .option('-t, --timestamps', 'print the time of each line')
    .option('--no-prefix', 'omit the task and host before each line')
    .action((names: string[], options: LogOptions) => act((context) => print(context, names, options)));
};
