/** Describes the progress of the services that a command waits for, as the rows of a table. */

import type { ProgressRow } from '../contract/operations.ts';
import type { TaskInfo, TaskState } from '../contract/services.ts';
import type { ServiceProgress } from './standing.ts';

/** limit for each service: more rows would push other services off the screen */
const SHOWN_TASKS = 8;

const kindOf = ({ isDone, isWatched }: ServiceProgress): ProgressRow['kind'] => {
  if (isDone) return 'done';
  return isWatched ? 'watch' : 'wait';
};

const hasFailed = ({ state, isFormer }: TaskInfo): boolean =>
  (state === 'failed' || state === 'unhealthy') && !isFormer;

/** Joins a task's message with the start-up step that its host has reported. */
export const taskMessage = ({ message, activity }: TaskInfo): string | null =>
  [activity?.step, message].filter((text) => text).join('; ') || null;

/** Returns `pulling` if the task's host reports a pull, since no other host knows of it. */
export const shownTaskState = ({ state, activity }: TaskInfo): TaskState =>
  activity?.isPulling ? 'pulling' : state;

const taskRow = (task: TaskInfo): ProgressRow => ({
  name: task.name,
  host: task.host,
  state: shownTaskState(task),
  message: taskMessage(task),
  detail: task.activity?.detail ?? null,
  kind: hasFailed(task) ? 'failure' : 'wait',
});

/** Failed tasks come first, then tasks whose image is being downloaded. */
const rank = (task: TaskInfo): number => (hasFailed(task) ? 2 : Number(Boolean(task.activity?.moves)));

/** Returns a row for the service, and one for each of its tasks that does not run. */
export function progressRowsOf(standing: ServiceProgress): ProgressRow[] {
  const { name, running, finished, desired, update, progress, troubled, isDone } = standing;
  const hasFinished = isDone && finished > 0 && finished >= desired;
  const state = hasFinished ? 'finished' : `${running} of ${desired} running`;
  const message = [update, progress].filter((text) => text).join(', ') || null;
  const tasks = troubled.toSorted((a, b) => rank(b) - rank(a)).slice(0, SHOWN_TASKS);
  return [{ name, host: null, state, message, detail: null, kind: kindOf(standing) }, ...tasks.map(taskRow)];
}
