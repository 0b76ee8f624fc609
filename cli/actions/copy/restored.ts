/** Waits until the tasks of a restored, moved or reverted volume run on its new files. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import type { ApiEnvelope, TaskInfo } from '../../../protocol/base/contract/api.ts';
import type { RestartedTask } from '../../../protocol/base/contract/sessions.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { DEFAULT_WAIT_TIMEOUT_MS } from '../../../protocol/base/wait/waiting.ts';
import { EXIT } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { type Context, sayJson, show } from '../../connection/context.ts';
import { taskTable } from '../../follow/task-table.ts';
import { detachable } from '../../follow/wait/detachable.ts';
import { orSilence } from '../../follow/wait/look.ts';
import { parseTimeout, type WaitOptions } from '../../follow/wait/settle.ts';

const POLL_MS = 250;
/**
 * The same containers must run for this long. A program that cannot read its files often ends just after its
 * start.
 */
const STEADY_MS = 2_000;

interface Restored {
  volume: string;
  done?: 'restored' | 'moved' | 'reverted';
  /** the result for --json, and as a line */
  answer: ApiEnvelope<unknown>;
  text: string;
  tasks: readonly RestartedTask[];
}

export const withRestartOptions = (command: Command): Command =>
  command
    .option(
      '--timeout <duration>',
      'longest wait for the tasks (default: 60s longer than their health checks allow)',
      parseTimeout,
    )
    .option('-d, --detach', 'do not wait for the tasks');

/** Prints the command's result, waits for the volume's tasks, and returns the exit code. */
export async function untilTasksRun(
  context: Context,
  { volume, done = 'restored', answer, text, tasks }: Restored,
  { timeout, detach }: Partial<WaitOptions>,
): Promise<number> {
  if (!context.json || detach) show(context, answer, () => text);
  if (detach) return EXIT.done;
  const { isDone, late, limitMs, silence } = await untilRestarted(context, tasks, timeout);
  if (context.json) sayJson(context, { ...answer, converged: isDone, tasks: late });
  else if (!isDone) {
    if (late.length > 0) context.say(taskTable(late, context));
    const advice = late[0] ? `\`${shoalCommand('why', late[0].name)}\`` : '`shoal ps`';
    const why = silence ?? `${advice} shows the reason`;
    context.tell(
      `shoal: ${volume} is ${done}, but not all its tasks are running after ${durationText(limitMs)}: ${why}; shoal keeps trying`,
    );
  } else if (tasks.length > 0)
    context.say(tasks.length === 1 ? '1 task is running' : `all ${tasks.length} tasks are running`);
  return isDone ? EXIT.done : EXIT.failed;
}

/**
 * Returns the tasks that do not run after `timeoutMs`. A container from before the restore does not count.
 */
const untilRestarted = (
  context: Context,
  before: readonly RestartedTask[],
  timeoutMs: number | undefined,
): Promise<{ isDone: boolean; late: TaskInfo[]; limitMs: number; silence?: string }> =>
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
