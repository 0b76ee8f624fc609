/**
 * `shoal logs [NAME...]`: prints the output of tasks, ended ones too. A task's standard error goes to this
 * command's standard error.
 */

import { defaultsOf } from '../actions/defaults.ts';
import { type LogOptions, showLogs } from '../actions/tasks/logs.ts';
import type { Context } from '../connection/context.ts';
import { withLogOptions } from './arguments/log-options.ts';
import { projectHere } from './arguments/service-names.ts';
import { type CommandModule, NAMES_HELP } from './command.ts';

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
  ['shoal logs --previous shop_web', 'show the previous run, such as after a crash'],
  ['shoal logs --grep timeout shop', 'search a stack, including its previous versions'],
  ['shoal logs --host h2', 'show all tasks on a host'],
  ['shoal logs --since 10m -n 100 shop_web', 'show at most 100 lines of each task, from the last 10 minutes'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[names...]', NAMES_HELP)
    .option('--host <host>', 'only tasks on this host')
    .option('-f, --follow', 'keep printing new lines, including those of new tasks')
    .option('-p, --previous', 'only the last run that has ended, of each replica on each host');
  withLogOptions(command, 'each task').action((names: string[], options: LogOptions) =>
    act((context) => print(context, names, options)),
  );
};
