/** Restarts tasks, one after the other. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiEnvelope, TaskInfo } from '../../../protocol/base/contract/api.ts';
import type { DowntimeOption } from '../../../protocol/base/contract/results.ts';
import { CommandError, isOfKind } from '../../base/failure.ts';
import { hasRestarted, notRestartedText, recreatedNote } from '../../base/words/restarting.ts';
import type { Context } from '../../connection/context.ts';
import { orSilence } from '../../follow/wait/look.ts';

const POLL_MS = 250;
const RETRY_MS = 1_000;

export interface TaskRestart extends DowntimeOption {
  timeout: number;
  keepsContainers: boolean;
}

export const beginRestart = (
  context: Context,
  { name }: TaskInfo,
  { keepsContainers, allowDowntime }: TaskRestart,
) =>
  context.call('POST /tasks/:task/restart', {
    params: { task: name },
    query: { keep: keepsContainers || undefined, allowDowntime },
  });

/**
 * Asks again while the disruption budget holds the restart back. Returns the task whose restart has begun.
 */
async function beginNext(
  context: Context,
  queue: readonly TaskInfo[],
  options: TaskRestart,
): Promise<TaskInfo> {
  const task = queue[0]!;
  const end = performance.now() + options.timeout;
  let told: string | undefined;
  for (;;) {
    try {
      await beginRestart(context, task, options);
      return task;
    } catch (error) {
      if (!isOfKind(error, 'held-back') || performance.now() >= end) throw error;
      // The restart may be waiting for an unhealthy member of the same cluster that is later in the queue.
      const broken = queue.slice(1).find(({ state, image }) => state === 'unhealthy' && image === task.image);
      if (broken) return beginNext(context, [broken], options);
      if (error.message !== told) context.tell(error.message);
      told = error.message;
    }
    await sleep(RETRY_MS);
  }
}

const untilRestarted = async (context: Context, task: TaskInfo, options: TaskRestart): Promise<TaskInfo> => {
  const start = performance.now();
  const look = async (): Promise<TaskInfo> => {
    const { data } = await context.call('GET /tasks', { query: { service: task.name } });
    return data.find(({ state }) => state === 'running') ?? data[0] ?? task;
  };
  for (;;) {
    const { answer: seen, silence } = await orSilence(look());
    if (seen && hasRestarted(task, seen)) return seen;
    if (performance.now() - start >= options.timeout) {
      const message = silence ? `stopped waiting for ${task.name}: ${silence}` : notRestartedText(task);
      throw new CommandError({ code: 'TIMED_OUT', message });
    }
    await sleep(POLL_MS);
  }
};

export async function restartInTurn(
  context: Context,
  tasks: ApiEnvelope<TaskInfo[]>,
  options: TaskRestart,
): Promise<ApiEnvelope<TaskInfo[]>> {
  const restarted: TaskInfo[] = [];
  let queue = tasks.data;
  while (queue.length > 0) {
    const task = await beginNext(context, queue, options);
    queue = queue.filter((one) => one !== task);
    const seen = await untilRestarted(context, task, options);
    if (options.keepsContainers && seen.containerId !== task.containerId) context.tell(recreatedNote(seen));
    restarted.push(seen);
    if (!context.json) context.say(`restarted ${seen.name} on ${seen.host}`);
  }
  return { ...tasks, data: restarted };
}
