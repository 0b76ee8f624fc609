/** Backups on a schedule: their repositories, their settings, and their state as the API shows it. */
import type { OperationLine } from './operations.ts';

/** A repository of restic, with the content of its secrets. */
export interface ResticRepo {
  to: string;
  password: string;
  credentials: string | null;
  image?: string | undefined;
}

/** The rules of `restic forget`, each with its flag `--keep-RULE`. */
export const KEEP_RULES = ['last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const;
export type BackupRetention = Partial<Record<(typeof KEEP_RULES)[number], number | undefined>>;

/** One entry of a service's label `shoal.backup`. */
export interface BackupSettings {
  /** the volume as the service's mount names it; absent: the whole stack */
  volume?: string | undefined;
  to: string;
  schedule: string;
  timezone?: string | undefined;
  /** absent: no backup is ever forgotten */
  keep?: BackupRetention | undefined;
  /** names of secrets */
  password: string;
  credentials?: string | undefined;
  /** volumes and bind mounts that a stack's backup leaves out */
  exclude?: string[] | undefined;
  image?: string | undefined;
  /** also backs up the stack before each release */
  beforeRelease?: boolean | undefined;
  /** commands that run in the tasks of this service */
  before?: string | undefined;
  after?: string | undefined;
}

/** The settings of the mesh's repository, without its password and credentials. */
export interface MeshBackupSettings {
  to: string;
  schedule: string;
  timezone?: string | undefined;
  /** absent: no backup is ever forgotten */
  keep?: BackupRetention | undefined;
  exclude?: string[] | undefined;
  image?: string | undefined;
  /** also backs up each stack before its releases */
  beforeRelease?: boolean | undefined;
}

/**
 * A setting that is absent stays as it is. At first, backups are nightly, and 7 daily, 4 weekly and 6 monthly
 * ones are kept.
 */
interface MeshBackupRequest {
  repository: ResticRepo;
  schedule?: string | undefined;
  timezone?: string | undefined;
  /** null: keep all */
  keep?: BackupRetention | null | undefined;
  exclude?: string[] | undefined;
  beforeRelease?: boolean | undefined;
  /** creates the repository again if it is gone */
  init?: boolean | undefined;
}

export interface MeshBackupResult {
  settings: MeshBackupSettings;
  /** the stacks whose backups go to this repository */
  stacks: string[];
  notes: string[];
}

/**
 * The test of new settings or secrets, in which the hosts of the data open the repository and write a lock.
 */
export interface RepositoryTest {
  /** changes with the address, the image and the secrets */
  id: string;
  /** waiting: no live host has the data, or a restore has paused the backups */
  state: 'waiting' | 'running' | 'ok' | 'failed';
  error: string | null;
}

export interface ListedBackup {
  id: string;
  /** ISO time of its start */
  at: string;
  /** ISO time of its newest data; absent if the backup does not record it */
  dataAt?: string;
  /** a restore, undo or revert has returned to data older than this backup, so `latest` skips it */
  isSuperseded?: true;
  /** the volumes for which it is superseded; absent if that holds for all of them */
  supersededFor?: string[];
  /** it was made before a release, so `keep` does not count it */
  isBeforeRelease?: true;
}

/** The restore that returns a stack to the backup before a release. */
export interface RestoreOffer {
  command: string;
  does: string;
  /** the writes that it loses */
  loses: string;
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
  /** name of the stack or volume, or `@mesh` for the mesh's settings, users and secrets */
  name: string;
  kind: 'stack' | 'volume' | 'mesh';
  /** it goes to the mesh's repository */
  isOfMesh?: true;
  /** a restore has paused it, as `error` explains */
  isHeld?: true;
  /** absent for the mesh's repository, which is tested when it is set */
  trial?: RepositoryTest;
  stack: string | null;
  to: string;
  schedule: string;
  timezone: string;
  keep: BackupRetention | null;
  /** the stack is also backed up before each release */
  beforeRelease?: true;
  /** the volumes that a backup would hold now, and the others with the reason */
  volumes: string[];
  leftOut: { name: string; why: string }[];
  /** those of `volumes` that are younger than the last success */
  unsaved?: string[];
  /**
   * new: none was due yet; failed: the last try has failed; late: the last success is too old, which is an
   * alert
   */
  state: 'new' | 'ok' | 'running' | 'failed' | 'late';
  /** why the last try has failed; null if it has not */
  error: string | null;
  /** ISO time of the next tick */
  next: string | null;
  /** the last success */
  last: BackupRun | null;
  /**
   * the number of backups that the repository had after the last success, and the newest 100 of them, the
   * newest first
   */
  count: number;
  backups: ListedBackup[];
}

export interface BackupRoutes {
  /** Lists the stacks and volumes that have backups on a schedule, with their last success. */
  'GET /backups': { out: BackupInfo[] };
  /** Returns the backups of one stack or volume. */
  'GET /backups/:name': { out: BackupInfo };
  /**
   * Asks the repository of a stack for the backups that other meshes have made of it. `at`: the start of the
   * newest one.
   */
  'GET /backups/:name/foreign': { out: { count: number; at: string | null } };
  /**
   * Makes a backup now, which deletes no old one, after the one that may be running, and ends with its first
   * outcome. A backup that has failed is tried again afterwards. `init` creates the repository again if it is
   * gone. The name `@mesh` stands for all stacks of the mesh's repository, and then its settings.
   */
  'POST /backups/:name/run': { body: { init?: boolean }; out: OperationLine<BackupInfo> };
  /**
   * Makes the backup that a stack needs before a release. Call it when a deploy or an update is refused with
   * the kind `backup-first`, and then repeat that request, a deploy with the `plannedAt` of this answer. A
   * deployer may call it for its stacks that have `before_release`.
   */
  'POST /backups/:name/before-release': { out: OperationLine<BackupInfo> };
  /**
   * Gives the mesh a repository for its settings and for each stack without a `backup`. Changes nothing
   * unless all live operator hosts can write to it.
   */
  'POST /backups': { body: MeshBackupRequest; out: OperationLine<MeshBackupResult> };
  /** Ends the backups into the mesh's repository, and deletes none. */
  'DELETE /backups': { out: { to: string } };
}
