/** Scheduled jobs and their runs, as the API shows them. Times are ISO 8601 in UTC. */

/** One task of one run. */
export interface JobRun {
  /** names the run; its containers get it as `SHOAL_SCHEDULED_AT` */
  scheduledAt: string;
  /** an operator has asked for this run */
  isManual: boolean;
  task: string;
  host: string;
  hostId: string;
  /** name of its latest container */
  container: string;
  startedAt: string;
  /** null while it runs, or if its end is not known */
  endedAt: string | null;
  /** `lost`: its host, engine or container went away, so a part of the work may be done */
  result: 'running' | 'succeeded' | 'failed' | 'timed-out' | 'lost';
  exitCode: number | null;
  /** why it has not succeeded */
  message: string | null;
}

export interface JobInfo {
  id: string;
  name: string;
  stack: string | null;
  /** the cron expression */
  schedule: string;
  timezone: string;
  timeoutMs: number;
  /** the next tick; null: the job is scaled to 0, or its schedule has no further tick */
  next: string | null;
  /** a task of a run that has begun still runs, or is still to come */
  isRunning: boolean;
  /** a task that is due and has not begun, with the reason if one is known */
  waiting: { scheduledAt: string; why: string | null } | null;
  /** the tasks of the last ten runs, the newest first */
  runs: JobRun[];
}

/** The answer to a request for a run now. */
export interface JobRunReceipt {
  service: string;
  id: string;
  /** a tick that falls due before the run begins takes its place, so a run may have a later time */
  scheduledAt: string;
}

export type JobRunOutcome = Exclude<JobRun['result'], 'running'>;
