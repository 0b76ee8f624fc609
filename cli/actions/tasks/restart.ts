/** Restarts tasks, one after the other. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Envelope, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { CommandError } from '../../base/failure.ts';
import { hasRestarted, notRestartedText } from '../../base/words/restarting.ts';
import type { Context } from '../../connection/context.ts';
import { orLast } from '../../follow/wait/look.ts';

const POLL_MS = 250;

/** Restarts one task and waits until its new container runs. */
const restart = async (context: Context, task: TaskInfo, timeoutMs: number): Promise<TaskInfo> => {
  await context.call('POST /tasks/:task/restart', { params: { task: task.name } });
  const start = performance.now();
  const look = async (): Promise<TaskInfo> => {
    const { data } = await context.call('GET /tasks', { query: { service: task.name } });
    return data.find(({ state }) => state === 'running') ?? data[0] ?? task;
  };
  for (let seen = task; ; seen = await orLast(look(), seen)) {
    if (hasRestarted(task, seen)) return seen;
    if (performance.now() - start >= timeoutMs) {
      throw new CommandError({ code: 'TIMED_OUT', message: notRestartedText(task) });
    }
    await sleep(POLL_MS);
  }
};

export async function restartInTurn(
  context: Context,
  tasks: Envelope<TaskInfo[]>,
  timeoutMs: number,
): Promise<Envelope<TaskInfo[]>> {
  const restarted: TaskInfo[] = [];
  for (const task of tasks.data) {
    const seen = await restart(context, task, timeoutMs);
    restarted.push(seen);
    if (!context.json) context.say(`restarted ${seen.name} on ${seen.host}`);
  }
  return { ...tasks, data: restarted };
}
