/**
 * Judges and describes the runs of scheduled jobs, in the words that the agent, the command line and the
 * console share.
 */
import type { JobInfo, JobRun } from '../contract/jobs.ts';

export const isFailedJobResult = (result: JobRun['result'] | null | undefined): boolean =>
  result === 'failed' || result === 'timed-out' || result === 'lost';

/** Returns the task whose result stands for the whole run: one that has failed, else the first. */
export const decisiveTaskOfRun = (tasks: readonly JobRun[]): JobRun | undefined =>
  tasks.find(({ result }) => isFailedJobResult(result)) ?? tasks[0];

/** Returns the task whose result stands for the last run that has ended. */
export function lastEndedJobRun({ runs, isRunning }: JobInfo): JobRun | undefined {
  const ended = runs.filter(({ result }) => result !== 'running');
  const present = isRunning ? runs[0]?.scheduledAt : undefined;
  // A task that has succeeded says nothing while other tasks of its run go on.
  const last = ended.find(({ scheduledAt, result }) => scheduledAt !== present || isFailedJobResult(result));
  return decisiveTaskOfRun(ended.filter(({ scheduledAt }) => scheduledAt === last?.scheduledAt));
}

/**
 * Returns the tasks of the first run at or after a time. A tick may take the place of a run that an operator
 * has asked for.
 */
export function firstRunSince({ runs }: JobInfo, time: string): JobRun[] {
  const first = runs.findLast(({ scheduledAt }) => scheduledAt >= time);
  return runs.filter(({ scheduledAt }) => scheduledAt === first?.scheduledAt);
}

/** True once all tasks of the first run at or after a time have ended. */
export function isJobRunOver(job: JobInfo, time: string): boolean {
  const tasks = firstRunSince(job, time);
  const at = tasks[0]?.scheduledAt;
  if (at === undefined || tasks.some(({ result }) => result === 'running')) return false;
  return job.runs[0]?.scheduledAt !== at || (!job.isRunning && job.waiting?.scheduledAt !== at);
}

export const describeJobRun = ({ result, exitCode }: JobRun): string =>
  result === 'failed' && exitCode !== null && exitCode >= 0
    ? `failed with code ${exitCode}`
    : result.replace('-', ' ');

/** Says why a job is not well; null if it is. */
export function jobFault(job: JobInfo): string | null {
  if (job.waiting?.why) return `a run is due and has not started: ${job.waiting.why}`;
  const last = lastEndedJobRun(job);
  if (!last || !isFailedJobResult(last.result)) return null;
  return `the last run ${last.result === 'lost' ? 'was ' : ''}${describeJobRun(last)} on ${last.host}`;
}
