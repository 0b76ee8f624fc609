/**
 * Clones, which are isolated copies of a stack with its data, and drills, which prove with a clone that the
 * data can be recovered.
 */
import type { OperationLine } from './operations.ts';
import type { DeployedService } from './results.ts';

export const DRILL_SOURCES = ['backup', 'standby'] as const;
export const CLONE_SOURCES = ['live', ...DRILL_SOURCES] as const;
export type CloneDataSource = (typeof CLONE_SOURCES)[number];

export interface CloneOptions {
  /** `live`: the present files. Otherwise the kind of copy to prefer where a volume has both. */
  from?: CloneDataSource | undefined;
  /** services to leave out */
  without?: string[] | undefined;
  /** volumes, bind mounts and `SERVICE:PATH` that start without data */
  empty?: string[] | undefined;
}

export interface DrillOptions extends CloneOptions {
  from?: (typeof DRILL_SOURCES)[number] | undefined;
  /** for each service name, a command for `sh` that runs in each task of the service */
  check?: Record<string, string> | undefined;
  /** longest time until all tasks are healthy, and of each check */
  timeoutMs?: number | undefined;
}

/** `x-shoal: {drill: ...}` */
export interface DrillSettings extends DrillOptions {
  schedule?: string | undefined;
  timezone?: string | undefined;
}

export interface ClonedVolume {
  /** the original's volume or bind mount */
  of: string;
  name: string;
  from: CloneDataSource;
  host: string;
  /** ISO time of the moment that the data shows */
  takenAt: string;
}

export interface CloneResult {
  stack: string;
  of: string;
  volumes: ClonedVolume[];
  notes: string[];
  /** the services to wait for */
  services: DeployedService[];
}

export interface DrillMetrics {
  /** from the start of the drill until all tasks were healthy */
  recoveredMs: number;
  /** age of the oldest volume at the start of the drill */
  dataAgeMs: number;
  /** the number of tasks in which a check has passed */
  checks: number;
}

export interface DrillResult extends DrillMetrics {
  stack: string;
  volumes: ClonedVolume[];
  notes: string[];
}

export interface DrillInfo {
  stack: string;
  /** null: drills run only on request */
  schedule: string | null;
  timezone: string;
  /** ISO time of the next tick */
  next: string | null;
  /** the last drill, with the ISO time of its start; it has either figures or an error */
  last: { at: string; figures: DrillMetrics | null; error: string | null } | null;
}

export interface CloneRoutes {
  /**
   * Copies the data of a stack, and creates the stack `as` with it, cut off from everything but itself and
   * DNS. A failure leaves nothing behind.
   */
  'POST /stacks/:stack/clone': { body: CloneOptions & { as: string }; out: OperationLine<CloneResult> };
  /**
   * Makes a clone from the last backups or standbys, waits until it is healthy, runs the checks, and removes
   * it. Absent keys have the values of the stack's compose file.
   */
  'POST /stacks/:stack/drill': { body: DrillOptions; out: OperationLine<DrillResult> };
  /** Lists the stacks that have settings for drills or have had a drill, with the last result. */
  'GET /drills': { out: DrillInfo[] };
}
