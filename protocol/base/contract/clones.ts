/** Clones, which are isolated copies of a stack with its data, and drills, which prove with a clone that the data can be recovered. */
import type { OperationLine } from './operations.ts';
import type { Wanted } from './results.ts';

export const SAVED_SOURCES = ['backup', 'standby'] as const;
export const DATA_SOURCES = ['live', ...SAVED_SOURCES] as const;
export type DataSource = (typeof DATA_SOURCES)[number];

export interface CloneChoice {
  /** `live`: the present files. Otherwise the kind of copy to prefer where a volume has both. */
  from?: DataSource | undefined;
  /** services to leave out */
  without?: string[] | undefined;
  /** volumes, bind mounts and `SERVICE:PATH` that start without data */
  empty?: string[] | undefined;
}

export interface DrillChoice extends CloneChoice {
  from?: (typeof SAVED_SOURCES)[number] | undefined;
  /** for each service name, a command for `sh` that runs in each task of the service */
  check?: Record<string, string> | undefined;
  /** longest time until all tasks are healthy, and of each check */
  timeoutMs?: number | undefined;
}

/** `x-shoal: {drill: ...}` */
export interface DrillSettings extends DrillChoice {
  schedule?: string | undefined;
  timezone?: string | undefined;
}

export interface ClonedVolume {
  /** the original's volume or bind mount */
  of: string;
  name: string;
  from: DataSource;
  host: string;
  /** ISO time of the moment that the data shows */
  takenAt: string;
}

export interface Clone {
  stack: string;
  of: string;
  volumes: ClonedVolume[];
  notes: string[];
  /** the services to wait for */
  services: Wanted[];
}

export interface DrillFigures {
  /** from the start of the drill until all tasks were healthy */
  recoveredMs: number;
  /** age of the oldest volume at the start of the drill */
  dataAgeMs: number;
  /** the number of tasks in which a check has passed */
  checks: number;
}

export interface Drill extends DrillFigures {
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
  last: { at: string; figures: DrillFigures | null; error: string | null } | null;
}

export interface CloneRoutes {
  /** Copies the data of a stack, and creates the stack `as` with it, cut off from everything but itself and DNS. A failure leaves nothing behind. */
  'POST /stacks/:stack/clone': { body: CloneChoice & { as: string }; out: OperationLine<Clone> };
  /**
   * Makes a clone from the last backups or standbys, waits until it is healthy, runs the checks, and removes it. Absent keys have the values
   * of the stack's compose file.
   */
  'POST /stacks/:stack/drill': { body: DrillChoice; out: OperationLine<Drill> };
  /** Lists the stacks that have settings for drills or have had a drill, with the last result. */
  'GET /drills': { out: DrillInfo[] };
}
