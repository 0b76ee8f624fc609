/** Backups on a schedule: their repositories, their settings, and their state as the API shows it. */
import type { OperationLine } from './operations.ts';

/** A repository of restic, with the content of its secrets. */
export interface Repository {
  to: string;
  password: string;
  credentials: string | null;
  image?: string | undefined;
}

/** The rules of `restic forget`, each with its flag `--keep-RULE`. */
export const KEEP_RULES = ['last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const;
export type Keep = Partial<Record<(typeof KEEP_RULES)[number], number | undefined>>;

/** One entry of a service's label `shoal.backup`. */
export interface BackupSettings {
  /** the volume as the service's mount names it; absent: the whole stack */
  volume?: string | undefined;
  to: string;
  schedule: string;
  timezone?: string | undefined;
  /** absent: no backup is ever forgotten */
  keep?: Keep | undefined;
  /** names of secrets */
  password: string;
  credentials?: string | undefined;
  /** volumes and bind mounts that a stack's backup leaves out */
  exclude?: string[] | undefined;
  image?: string | undefined;
  /** commands that run in the tasks of this service */
  before?: string | undefined;
  after?: string | undefined;
}

export interface ListedBackup {
  id: string;
  /** ISO time of its start */
  at: string;
  /** ISO time of its newest data; absent if an older version has made it */
  dataAt?: string;
}

interface BackupRun {
  /** restic's id of the snapshot with the manifest */
  id: string;
  /** ISO time of its start */
  at: string;
  tookMs: number;
  /** the longest time for which tasks were paused */
  pauseMs: number;
  /** size of the volumes and images, and how much of it the repository lacked, after compression */
  bytes: number;
  addedBytes: number;
  /** why old backups were not deleted afterwards; null if they were */
  warning: string | null;
  /** the old backups that it has deleted, at most 20 */
  deleted?: ListedBackup[];
}

export interface BackupInfo {
  /** name of the stack or volume */
  name: string;
  kind: 'stack' | 'volume';
  stack: string | null;
  to: string;
  schedule: string;
  timezone: string;
  keep: Keep | null;
  /** the volumes that a backup would hold now, and the others with the reason */
  volumes: string[];
  leftOut: { name: string; why: string }[];
  /** new: none was due yet; failed: the last try has failed; late: the last success is too old, which is an alert */
  state: 'new' | 'ok' | 'running' | 'failed' | 'late';
  /** why the last try has failed; null if it has not */
  error: string | null;
  /** ISO time of the next tick */
  next: string | null;
  /** the last success */
  last: BackupRun | null;
  /** the number of backups that the repository had after the last success, and the newest 100 of them, the newest first */
  count: number;
  backups: ListedBackup[];
}

export interface BackupRoutes {
  /** Lists the stacks and volumes that have backups on a schedule, with their last success. */
  'GET /backups': { out: BackupInfo[] };
  /** Returns the backups of one stack or volume. */
  'GET /backups/:name': { out: BackupInfo };
  /** Asks the repository of a stack for the backups that other meshes have made of it. `at`: the start of the newest one. */
  'GET /backups/:name/foreign': { out: { count: number; at: string | null } };
  /**
   * Makes a backup now, which deletes no old one, after the one that may be running, and ends with its first outcome. A backup that has failed is tried again
   * afterwards. `init` creates the repository again if it is gone.
   */
  'POST /backups/:name/run': { body: { init?: boolean }; out: OperationLine<BackupInfo> };
}
