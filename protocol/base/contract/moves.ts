/** The operations that move tasks and their data away from a host. */

import type { ApiEnvelope } from './api.ts';
import type { ConfirmOption } from './findings.ts';
import type { HostInfo } from './hosts.ts';
import type { OperationLine } from './operations.ts';
import type { TaskInfo } from './services.ts';
import type { RestartedTask } from './sessions.ts';
import type { VolumeInfo } from './volume-info.ts';

export interface ShutdownProgress {
  /** such as `the final sync of shop_data`; null: the machine may go down */
  waitsFor: string | null;
  /** volumes with a standby that may lack the last writes */
  unsynced: string[];
}

export interface WithRestartingTasks {
  /** the tasks that now start again, with their previous containers */
  restarting?: RestartedTask[];
}

export interface MoveRoutes {
  /**
   * Prepares the answering host for a reboot or a power-off: its tasks move or stop, and its standbys get a
   * final sync. Repeat the request to see how far that has come. The host takes tasks again when its agent
   * restarts, or after five minutes.
   */
  'POST /shutdown': { body: { isPowerOff?: boolean }; out: ShutdownProgress };
  /**
   * Drains a host, and waits up to `timeoutMs` (default: 60 s) until it runs nothing; 0 does not wait.
   * `withData` first moves the volumes of its tasks, at `bytesPerSecond` at most, and drains it only if all
   * have moved. A cancel gives up the present move; once the host is drained, it only ends the wait.
   */
  'POST /hosts/:host/drain': {
    query: ConfirmOption;
    body: { withData?: boolean; timeoutMs?: number; bytesPerSecond?: number };
    out: OperationLine<DrainResult> | MoveProgressLine | DrainedLine;
  };
  /**
   * Moves a volume, with the tasks that need it, to the host `to`; by default to the target of a broken move,
   * or else to the host that suits them best. `bytesPerSecond` (at least 65,536) limits the bandwidth. After
   * a cancel the tasks run where they were, unless all files had arrived.
   */
  'POST /volumes/:volume/move': {
    body: { to?: string; bytesPerSecond?: number };
    out: OperationLine<VolumeInfo & WithRestartingTasks> | MoveProgressLine;
  };
}

/** The progress of a move. The numbers also count the volumes that move together with this one. */
export interface MoveProgressLine {
  progress: string[];
  copied: MoveProgress & { volume: string };
}

export interface MoveProgress {
  /** sent since the move began */
  bytes: number;
  /**
   * the sync: the `first` one, one for the `changes` while the tasks still run, or the last one, for which
   * they are `stopped`
   */
  stage: 'first' | 'changes' | 'stopped';
  /** name of the target */
  to?: string;
  /** This sync has sent or found unchanged `doneBytes` of `totalBytes`. */
  doneBytes?: number;
  totalBytes?: number;
  bytesPerSecond?: number;
  /** the target keeps what has arrived if the move breaks off */
  isKept?: boolean;
}

/**
 * The line of a drain operation which says that the host now counts as drained, and which tasks followed
 * data.
 */
export interface DrainedLine extends WithRestartingTasks {
  drained: ApiEnvelope<HostInfo>;
}

export interface DrainResult extends DrainRemainder {
  host: HostInfo;
  /** false: the time was up before the host was empty; its tasks still move */
  converged: boolean;
  waitedMs: number;
}

export interface DrainRemainder {
  /** tasks that have not left the host */
  tasks: TaskInfo[];
  /**
   * running containers once no task is left, by the host's last report: some stop only after their tasks have
   * moved; null: no report yet
   */
  containers: number | null;
}
