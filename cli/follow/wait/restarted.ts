/** Watches restarted tasks, since a program with a broken configuration runs for a moment before it exits. */

import type { Envelope, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { isCleanExit } from '../../../protocol/base/words/older.ts';
import { EXIT } from '../../base/failure.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { detachable } from './detachable.ts';
import { lookUntil } from './look.ts';

const MONITOR_MS = 5_000;
const RECOVERY_MS = 10_000;
const POLL_MS = 250;

/** Jobs and some workers exit with code 0 on purpose. A host hands a task that keeps crashing to another one. */
function hasCrashed(before: TaskInfo, { hostId, exitCode, lastExit }: TaskInfo): boolean {
  if (before.hostId !== null && hostId !== before.hostId) return true;
  if (typeof exitCode === 'number') return exitCode !== 0;
  if (!lastExit || lastExit.at === before.lastExit?.at) return false;
  return !(lastExit.isClean ?? isCleanExit(lastExit));
}

const crashedSince = (before: TaskInfo[], now: TaskInfo[]): TaskInfo[] =>
  now.filter((task) => before.some((old) => old.name === task.name && hasCrashed(old, task)));

/** Returns the tasks as they are after the timeout, or once all of them have crashed. */
function watch(context: Context, tasks: TaskInfo[], timeoutMs: number): Promise<TaskInfo[]> {
  const service = [...new Set(tasks.map((task) => task.service))].join();
  const look = async (): Promise<TaskInfo[]> => {
    const { data } = await context.call('GET /tasks', { query: { service } });
    return tasks.flatMap((task) => {
      const named = data.filter(({ name }) => name === task.name);
      return named.find(({ hostId }) => hostId === task.hostId) ?? named[0] ?? [];
    });
  };
  const isOver = (now: TaskInfo[]): boolean => crashedSince(tasks, now).length === tasks.length;
  return detachable(context, () => lookUntil(look, isOver, { timeoutMs, everyMs: POLL_MS }));
}

/** A task may crash once, as when its database was restarted after it. */
async function findCrashing(context: Context, tasks: TaskInfo[]): Promise<TaskInfo[]> {
  if (tasks.length === 0) return [];
  const crashed = crashedSince(tasks, await watch(context, tasks, MONITOR_MS));
  if (crashed.length === 0) return [];
  const later = await watch(context, crashed, RECOVERY_MS);
  const again = crashedSince(crashed, later);
  return later.filter((task) => again.includes(task) || (!task.containerId && task.exitCode !== 0));
}

/** Prints the outcome of a restart, and returns the exit code. */
export async function monitorRestarted(context: Context, restarted: Envelope<TaskInfo[]>): Promise<number> {
  const failed = await findCrashing(context, restarted.data);
  if (context.json) sayJson(context, { ...restarted, converged: failed.length === 0 });
  for (const { name, message, lastExit } of failed)
    context.tell(
      `shoal: ${name} has crashed after its restart: ${message ?? lastExit?.text ?? `see \`shoal logs ${name}\``}`,
    );
  return failed.length === 0 ? EXIT.done : EXIT.failed;
}
