/** The table of tasks, for `ps` and for waits that have failed. */
import type { TaskInfo, TaskState } from '../../protocol/base/contract/api.ts';
import { shortImageName } from '../../protocol/base/formats/image-name.ts';
import { type Style, since } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { restartHistory } from '../base/words/restarts.ts';
import type { Context } from '../connection/context.ts';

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
  shortImageName(task.image),
  task.ports.join(', '),
  [task.message ?? [], restartHistory(task, since)].flat().join('; '),
];

export const taskTable = (tasks: readonly TaskInfo[], context: Context): string =>
  table(
    HEAD,
    tasks.map((task) => row(task, context)),
    context.style,
  );
