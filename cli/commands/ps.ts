/** `shoal ps [NAME...] [-a]`: lists tasks. */

import type { TaskInfo } from '../../protocol/base/contract/api.ts';
import { autoscaleText } from '../../protocol/base/words/autoscale.ts';
import { type Context, show } from '../connection/context.ts';
import { tellIfScheduled } from '../follow/schedule-hint.ts';
import { taskTable } from '../follow/task-table.ts';
import { type CommandModule, NAMES_HELP } from './command.ts';

interface Options {
  all?: boolean;
  host?: string;
}

/** One line for each service whose replicas follow its load. */
const autoscaleLines = (tasks: readonly TaskInfo[]): Set<string> =>
  new Set(
    tasks.flatMap(({ service, autoscale }) => (autoscale ? `${service} ${autoscaleText(autoscale)}` : [])),
  );

const list = async (context: Context, names: readonly string[], { all, host }: Options): Promise<void> => {
  const service = names.length === 0 ? undefined : names.join();
  // Scripts expect that `ps --json` lists only the new tasks once a deploy has ended.
  const old = all || !context.json || undefined;
  const envelope = await context.call('GET /tasks', { query: { service, host, all, old } });
  show(context, envelope, (tasks) => [taskTable(tasks, context), ...autoscaleLines(tasks)].join('\n'));
  if (service !== undefined && envelope.data.length === 0) await tellIfScheduled(context, service);
};

export const examples: CommandModule['examples'] = [
  ['shoal ps', 'list every task'],
  ['shoal ps shop_web shop_db', 'list the tasks of two services'],
  ['shoal ps shop', 'list the tasks of a stack'],
  ['shoal ps -a h2', 'list the tasks of a host, including exited ones'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[names...]', NAMES_HELP)
    .option('--host <host>', 'only tasks on this host')
    .option('-a, --all', 'include tasks that have exited')
    .action((names: string[], options: Options) => act((context) => list(context, names, options)));
};
