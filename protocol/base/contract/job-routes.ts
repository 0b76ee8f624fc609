/** The routes of scheduled jobs. */
import type { JobInfo, JobRunReceipt } from './jobs.ts';

export interface JobRoutes {
  /** Lists the jobs that have a schedule, with their next and last runs. */
  'GET /jobs': { out: JobInfo[] };
  /** Returns one scheduled job, by name or id. */
  'GET /jobs/:service': { out: JobInfo };
  /**
   * Runs a scheduled job now, and answers before the run begins. Refused while a run lasts. The run is the
   * first of the job's `runs` at or after `scheduledAt`. Its logs take that time as `run`.
   */
  'POST /jobs/:service/run': { out: JobRunReceipt };
}
