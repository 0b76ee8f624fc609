/** Restarts tasks, one after the other. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Envelope, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { CommandError } from '../../base/failure.ts';
import { hasRestarted, notRestartedText, recreatedNote } from '../../base/words/restarting.ts';
import type { Context } from '../../connection/context.ts';
import { orSilence } from '../../follow/wait/look.ts';

const POLL_MS = 250;

export const beginRestart = (context: Context, { name }: TaskInfo, keep: boolean) =>
  context.call('POST /tasks/:task/restart', { params: { task: name }, query: { keep: keep || undefined } });

/** Restarts one task and waits until it runs again. */
const restart = async (
  context: Context,
  task: TaskInfo,
  timeoutMs: number,
  keep: boolean,
): Promise<TaskInfo> => {
  await beginRestart(context, task, keep);
  const start = performance.now();
  const look = async (): Promise<TaskInfo> => {
    const { data } = await context.call('GET /tasks', { query: { service: task.name } });
    return data.find(({ state }) => state === 'running') ?? data[0] ?? task;
  };
  for (;;) {
    const { answer: seen, silence } = await orSilence(look());
    if (seen && hasRestarted(task, seen)) return seen;
    if (performance.now() - start >= timeoutMs) {
      const message = silence ? `stopped waiting for ${task.name}: ${silence}` : notRestartedText(task);
      throw new CommandError({ code: 'TIMED_OUT', message });
    }
    await sleep(POLL_MS);
  }
};

export async function restartInTurn(
  context: Context,
  tasks: Envelope<TaskInfo[]>,
  timeoutMs: number,
  keep = false,
): Promise<Envelope<TaskInfo[]>> {
  const restarted: TaskInfo[] = [];
  for (const task of tasks.data) {
    const seen = await restart(context, task, timeoutMs, keep);
    if (keep && seen.containerId !== task.containerId) context.tell(recreatedNote(seen));
    restarted.push(seen);
    if (!context.json) context.say(`restarted ${seen.name} on ${seen.host}`);
  }
  return { ...tasks, data: restarted };
}
