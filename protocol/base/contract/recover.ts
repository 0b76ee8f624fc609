/** The routes that bring a mesh, a stack or a volume back from a scheduled backup. */
import type { ResticRepo } from './backups.ts';
import type { OperationLine } from './operations.ts';
import type { DeployedService } from './results.ts';
import type { RestartedTask } from './sessions.ts';

export interface RepoRestoreRoutes {
  /**
   * Brings a stack back from a scheduled backup: first its volumes and images, then its configs, secrets and
   * services. Nothing that exists is overwritten without `overwrite`. After a failure or a cancel, the
   * volumes that have arrived whole stay.
   */
  'POST /stacks/:stack/restore': { body: StackRestoreRequest; out: OperationLine<RestoredStack> };
  /**
   * Brings back all that one mesh has saved in a repository: settings, volumes, services, and then DNS names.
   * It waits for the tasks. The same request continues a restore that broke off.
   */
  'POST /repository/restore': { body: MeshRestoreRequest; out: OperationLine<RestoredMesh> };
  /** Lists the backups in a repository, the newest first. It writes nothing. */
  'POST /repository/list': { body: { from: ResticRepo }; out: OperationLine<BackupInRepository[]> };
  /**
   * Fills one volume from a scheduled backup. The files take the volume's place only when all have arrived.
   */
  'POST /volumes/:volume/restore': { body: VolumeRestoreRequest; out: OperationLine<RestoredVolume> };
}

export interface BackupSelector {
  /** absent: the repository that the backup settings in this mesh name */
  from?: ResticRepo;
  /** Unix ms; takes the newest backup that began in this second or before. Absent: the newest of all. */
  atMs?: number;
}

interface StackRestoreRequest extends BackupSelector {
  /** uses the volumes that have data as they are; otherwise such a volume refuses the restore */
  keepData?: boolean;
  /**
   * like `keepData`, but a volume of another mesh's backup is missing if a deploy has created it empty here
   */
  resume?: boolean;
  /** stops the stack, sets its volumes aside, and brings back the data and the services of the backup */
  overwrite?: boolean;
  /** `OLD=NEW` gives a new host the volumes and constraints of a former one */
  hosts?: string[];
  dryRun?: boolean;
}

export interface RestoredStack {
  stack: string;
  /** ISO time at which the backup began */
  at: string;
  /** ISO time of its newest data; absent if the backup does not record it */
  dataAt?: string;
  items: RepoRestoreItem[];
  notes: string[];
  /** the stack's services, for a client that waits for their tasks; empty in a dry run */
  services: DeployedService[];
}

export interface RepoRestoreItem {
  type: string;
  name: string;
  /**
   * `kept`: the mesh has something else under this name, which stays · `missing`: `detail` says what to do ·
   * `skipped`: left out on purpose
   */
  result: 'restored' | 'unchanged' | 'kept' | 'missing' | 'removed' | 'skipped';
  detail: string | null;
}

interface VolumeRestoreRequest extends BackupSelector {
  /** the host that gets the files; by default one on which the volume's tasks can run */
  host?: string;
  /** fills this volume instead, and leaves the original alone */
  as?: string;
  /** replaces the volume's present files */
  overwrite?: boolean;
}

export interface RestoredVolume {
  volume: string;
  host: string;
  /** ISO time at which the files were saved */
  at: string;
  bytes: number;
  notes: string[];
  /** the tasks that start again on the restored files */
  tasks: RestartedTask[];
}

interface MeshRestoreRequest extends BackupSelector {
  from: ResticRepo;
  /** `OLD=NEW` gives a new host the labels, volumes and constraints of a former one */
  hosts?: string[];
  /** also admits the users of the backup */
  users?: boolean;
  /** takes the DNS names and resumes backups even if the old mesh answers, or a stack is missing */
  force?: boolean;
  /**
   * `answersAt` from a dry run, so that the restore remains a rehearsal even if the old mesh misses a request
   */
  answersAt?: string | null;
  dryRun?: boolean;
}

export interface RestoredMesh {
  /** the mesh that has made the backups */
  mesh: string;
  /** a domain at which that mesh still answers. Without `force`, the restore is then a rehearsal. */
  answersAt: string | null;
  items: RepoRestoreItem[];
  notes: string[];
}

export interface BackupInRepository {
  id: string;
  name: string;
  kind: 'mesh' | 'stack' | 'volume';
  mesh: string;
  /** ISO time of its newest data */
  at: string;
}
