import type { LocateVolumeRequest, LocateVolumeResult } from './backup.ts';
import type { ConfirmOption } from './findings.ts';
import type { WithRestartingTasks } from './moves.ts';
import type { VolumeInfo } from './volume-info.ts';

export interface VolumeRoutes {
  /** Lists the volumes and the hosts with their data. `sizes` also measures them, which may take minutes. */
  'GET /volumes': { query: { sizes?: boolean }; out: VolumeInfo[] };
  /** Returns one volume. `sizes` also measures it. */
  'GET /volumes/:volume': { query: { sizes?: boolean }; out: VolumeInfo };
  /** Deletes the data of a volume on all hosts, or only the copy on `host`. Refused while a task uses it. */
  'DELETE /volumes/:volume': {
    query: { host?: string };
    out: { removed: string; hosts: string[]; notes?: string[] };
  };
  /**
   * Chooses the copy on `host` as the data that tasks use, and the copies there of their other volumes. Other
   * copies stay as they are. `isShared` says that all tasks use this one volume, as a restore knows; by
   * default that depends on the services. `force` switches only this volume, and accepts a host on which the
   * tasks cannot start.
   */
  'POST /volumes/:volume/use': {
    query: ConfirmOption;
    body: { host: string; isShared?: boolean; force?: boolean };
    out: VolumeInfo & { notes?: string[] };
  };
  /**
   * Gives up the copy of a lost host, and deletes nothing. Refused while the host is heard. Without `host` it
   * ends the wait for a lost volume.
   */
  'POST /volumes/:volume/forget': { body: { host?: string }; out: VolumeInfo & { notes?: string[] } };
  /**
   * Ends the alert about the failover or the lost writes of this volume, or about this set-aside volume.
   * Deletes nothing. The name may also be the path of a bind mount. If that had lost writes, the answer has
   * `isLoss`. Otherwise tasks get the folder that is there now, on `host` or on all hosts.
   */
  'POST /volumes/:volume/accept': { query: { host?: string }; out: { notes: string[]; isLoss?: boolean } };
  /**
   * Makes a set-aside volume the data of its original again, with those of the same failover. The present
   * data is set aside in turn.
   */
  'POST /volumes/:volume/revert': {
    query: ConfirmOption;
    out: { volumes: string[]; host: string; notes: string[] } & WithRestartingTasks;
  };
  /**
   * Looks for the files of a volume that a backup names. If they are not there, the volume is lost, and its
   * tasks wait.
   */
  'POST /volumes/:volume/locate': { body: LocateVolumeRequest; out: LocateVolumeResult };
}
