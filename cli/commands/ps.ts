/** `shoal ps [NAME...] [-a]`: lists tasks. */

import type { TaskInfo, TaskState } from '../../protocol/base/contract/api.ts';
import { imageText } from '../../protocol/base/formats/image-name.ts';
import { type Style, since } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { pastOf } from '../base/words/restarts.ts';
import { type Context, show } from '../connection/context.ts';
import { tellIfScheduled } from '../follow/schedule-hint.ts';
import { type CommandModule, NAMES } from './command.ts';

const HEAD = ['task', 'host', 'state', 'since', 'image', 'ports', 'message'];

const GOOD = new Set<TaskState>(['running', 'finished']);
const BAD = new Set<TaskState>(['pending', 'unhealthy', 'failed', 'lost']);

/** States that pass by themselves, such as `starting`, have no colour. */
const paintOf = (state: TaskState, { good, bad }: Style): ((text: string) => string) =>
  GOOD.has(state) ? good : BAD.has(state) ? bad : (text) => text;

const row = (task: TaskInfo, context: Context): Cell[] => [
  task.name,
  task.host ?? '',
  { text: task.state, paint: paintOf(task.state, context.style) },
  since(task.since),
  imageText(task.image),
  task.ports.join(', '),
  [task.message ?? [], pastOf(task, since)].flat().join('; '),
];

export const taskTable = (tasks: readonly TaskInfo[], context: Context): string =>
  table(
    HEAD,
    tasks.map((task) => row(task, context)),
    context.style,
  );

interface Options {
  all?: boolean;
  host?: string;
}

const list = async (context: Context, names: readonly string[], { all, host }: Options): Promise<void> => {
  const service = names.length === 0 ? undefined : names.join();
  // Scripts expect that `ps --json` lists only the new tasks once a deploy has ended.
  const old = all || !context.json || undefined;
  const envelope = await context.call('GET /tasks', { query: { service, host, all, old } });
  show(context, envelope, (tasks) => taskTable(tasks, context));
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
    .argument('[names...]', NAMES)
    .option('--host <host>', 'only tasks on this host')
    .option('-a, --all', 'include tasks that have exited')
    .action((names: string[], options: Options) => act((context) => list(context, names, options)));
};
