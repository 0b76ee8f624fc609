/** Waits until tasks run in new containers, after their data has moved or was replaced. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { TaskInfo } from '../../../protocol/base/contract/api.ts';
import type { RestartedTask } from '../../../protocol/base/contract/sessions.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { DEFAULT_WAIT_TIMEOUT_MS } from '../../../protocol/base/wait/waiting.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';
import { taskTable } from '../task-table.ts';
import { detachable } from './detachable.ts';
import { orSilence } from './look.ts';

const POLL_MS = 250;
/**
 * The same containers must run for this long. A program that cannot read its files often ends just after its
 * start.
 */
const STEADY_MS = 2_000;

interface Restart {
  isDone: boolean;
  late: TaskInfo[];
  limitMs: number;
  silence?: string;
}

/** `failed`: such as `rows is moved, but not all its tasks are running` */
export function tellRestart(context: Context, restart: Restart, count: number, failed: string): void {
  const { isDone, late, limitMs, silence } = restart;
  if (!isDone) {
    if (late.length > 0) context.say(taskTable(late, context));
    const advice = late[0] ? `\`${shoalCommand('why', late[0].name)}\`` : '`shoal ps`';
    const why = silence ?? `${advice} shows the reason`;
    context.tell(`shoal: ${failed} after ${durationText(limitMs)}: ${why}; shoal keeps trying`);
  } else if (count > 0) context.say(count === 1 ? '1 task is running' : `all ${count} tasks are running`);
}

/**
 * Returns the tasks that do not run after `timeoutMs`. A container from before the restore does not count.
 */
export const untilRestarted = (
  context: Context,
  before: readonly RestartedTask[],
  timeoutMs: number | undefined,
): Promise<Restart> =>
  detachable(context, async (progress) => {
    const start = performance.now();
    let steady = { ids: '', since: start };
    let tasks: TaskInfo[] = [];
    let startMs = 0;
    for (;;) {
      const { answer, silence } = await orSilence(context.call('GET /tasks', {}));
      tasks = (answer?.data ?? tasks).filter((task) => before.some((one) => isSame(task, one)));
      const up = before.flatMap((one) => tasks.find((task) => runsAnew(task, one)) ?? []);
      const late = tasks.filter((task) => !up.some((one) => isSame(task, one)));
      // Each restart doubles a task's start timeout, so use only the first value seen.
      startMs ||= Math.max(0, ...late.map(({ startLimitMs = 0 }) => startLimitMs));
      const limitMs = timeoutMs ?? DEFAULT_WAIT_TIMEOUT_MS + startMs;
      progress.show(silence ? [`waiting for the agent: ${silence}`] : late.map(taskLine));
      const now = performance.now();
      const ids = up.map(({ containerId, resumed }) => `${containerId} ${resumed?.turn}`).join();
      if (ids !== steady.ids) steady = { ids, since: now };
      const isUp = up.length === before.length;
      if (isUp && (up.length === 0 || now - steady.since >= STEADY_MS))
        return { isDone: true, late, limitMs };
      if (!isUp && now - start >= limitMs) return { isDone: false, late, limitMs, silence };
      await sleep(POLL_MS);
    }
  });

const isSame = (task: TaskInfo, { serviceId, slot }: RestartedTask): boolean =>
  task.serviceId === serviceId && task.slot === slot;

const runsAnew = (task: TaskInfo, before: RestartedTask): boolean =>
  isSame(task, before) &&
  (task.state === 'finished' || (task.state === 'running' && task.containerId !== before.containerId));

/** Formats a task as one line of the progress display. */
const taskLine = ({ name, host, state, message }: TaskInfo): string =>
  `  ${oneLine([name, host, state, message].filter((word) => word).join('  '))}`;
