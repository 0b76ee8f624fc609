/** Watches restarted tasks, since a program with a broken configuration runs for a moment before it exits. */
import type { TaskInfo } from '../../protocol/base/contract/api.ts';
import type { Context } from '../context.ts';
import { EXIT } from '../failure.ts';
import { detachable } from './detachable.ts';
import { lookUntil } from './look.ts';

const MONITOR_MS = 5_000;
const RECOVERY_MS = 10_000;
const POLL_MS = 250;

const isSameTask = (a: TaskInfo, b: TaskInfo): boolean => a.name === b.name && a.hostId === b.hostId;

/** Jobs and some workers exit with code 0 on purpose. */
function hasCrashed(before: TaskInfo, { exitCode, lastExit }: TaskInfo): boolean {
  if (typeof exitCode === 'number') return exitCode !== 0;
  if (!lastExit || lastExit.at === before.lastExit?.at) return false;
  return !lastExit.text.startsWith('exited with code 0');
}

const crashedSince = (before: TaskInfo[], now: TaskInfo[]): TaskInfo[] =>
  now.filter((task) => before.some((old) => isSameTask(old, task) && hasCrashed(old, task)));

/** Returns the tasks as they are after the timeout, or once all of them have crashed. */
function watch(context: Context, tasks: TaskInfo[], timeoutMs: number): Promise<TaskInfo[]> {
  const service = [...new Set(tasks.map((task) => task.service))].join();
  const look = async (): Promise<TaskInfo[]> => {
    const { data } = await context.call('GET /tasks', { query: { service } });
    return data.filter((now) => tasks.some((task) => isSameTask(task, now)));
  };
  const isOver = (now: TaskInfo[]): boolean => crashedSince(tasks, now).length === tasks.length;
  return detachable(context, () => lookUntil(look, isOver, { timeoutMs, everyMs: POLL_MS }));
}

/** Returns the exit code. A task may crash once, as when its database was restarted after it. */
export async function monitorRestarted(context: Context, tasks: TaskInfo[]): Promise<number> {
  if (tasks.length === 0) return EXIT.done;
  const crashed = crashedSince(tasks, await watch(context, tasks, MONITOR_MS));
  if (crashed.length === 0) return EXIT.done;
  const later = await watch(context, crashed, RECOVERY_MS);
  const again = crashedSince(crashed, later);
  const failed = later.filter((task) => again.includes(task) || (!task.containerId && task.exitCode !== 0));
  for (const { name, message, lastExit } of failed)
    context.tell(`shoal: ${name} has crashed after its restart: ${message ?? lastExit?.text}`);
  return failed.length === 0 ? EXIT.done : EXIT.failed;
}
