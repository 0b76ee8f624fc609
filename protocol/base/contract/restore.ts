/** The route that restores a backup, and its result. */
import type { BackupDocument } from './backup.ts';
import type { FileKind } from './files.ts';
import type { OperationLine } from './operations.ts';

export interface StateRestoreRoutes {
  /**
   * Brings back what a backup has and the mesh lacks or holds in an older state. The body is the file of
   * `shoal backup`, of up to 64 MiB. A line with `progress` names each change. Cancelling stops before the
   * next change, and undoes none.
   */
  'POST /restore': { body: StateRestoreRequest; out: OperationLine<StateRestoreItem[]> };
}

/** The file of a backup, with options beside its keys. */
export interface StateRestoreRequest extends BackupDocument {
  dryRun?: boolean;
  /** also undoes changes that were made after the backup, except moves of volumes */
  overwrite?: boolean;
  /** restores a backup of another mesh even if this mesh has services of its own */
  force?: boolean;
  /** also admits the users of the backup */
  users?: boolean;
  /** `OLD=NEW` gives a new host the place of a lost one; `OLD=` says that it has no successor */
  hosts?: string[];
}

/**
 * One item of a backup. The item is not back if `action` is `impossible`, or if `error` or `waits` is set.
 */
export interface StateRestoreItem {
  type: 'service' | 'host' | 'volume' | 'network' | 'object' | FileKind;
  name: string;
  /**
   * create: missing in the mesh · update: older in the mesh, or to be overwritten · same · newer: changed
   * after the backup, so it stays · impossible: `detail` has the reason
   */
  action: 'create' | 'update' | 'same' | 'newer' | 'impossible';
  /** differing keys of the specification, labels and availability of a host, or the host of a volume */
  differs: string[];
  detail: string | null;
  /** the host's id in this mesh; for a volume, the id of the host that has its data */
  host?: string;
  /** reason why the change was refused */
  error: string | null;
  /** reason why a restored service cannot start */
  waits: string | null;
}
