/** The operations that move tasks and their data away from a host. */

import type { Envelope } from './api.ts';
import type { HostInfo } from './hosts.ts';
import type { OperationLine } from './operations.ts';
import type { TaskInfo } from './services.ts';
import type { VolumeInfo } from './volume-info.ts';

export interface MoveRoutes {
  /**
   * Drains a host, and waits up to `timeoutMs` (default: 60 s) until it runs nothing. `withData` first moves the volumes of its tasks,
   * and drains it only if all have moved. A cancel gives up the present move; once the host is drained, it only ends the wait.
   */
  'POST /hosts/:host/drain': {
    body: { withData?: boolean; timeoutMs?: number };
    out: OperationLine<Drain> | Copied | Drained;
  };
  /**
   * Moves a volume, with the tasks that need it, to the host `to`; by default to the host that suits them best. After a cancel the
   * tasks start again where they were, unless all files had arrived.
   */
  'POST /volumes/:volume/move': { body: { to?: string }; out: OperationLine<VolumeInfo> | Copied };
}

/** The progress of a move. `bytes` also counts the volumes that move together with this one. */
export interface Copied {
  progress: string[];
  copied: { volume: string; bytes: number };
}

/** The host is drained from this line on. */
export interface Drained {
  drained: Envelope<HostInfo>;
}

export interface Drain extends Left {
  host: HostInfo;
  /** false: the time was up before the host was empty; its tasks still move */
  converged: boolean;
  waitedMs: number;
}

export interface Left {
  /** tasks that have not left the host */
  tasks: TaskInfo[];
  /** running containers once no task is left, by the host's last report: some stop only after their tasks have moved */
  containers: number;
}

export const leftText = ({ tasks, containers }: Left): string =>
  tasks.length > 0
    ? `${tasks.length} to move, ${tasks.map(({ name }) => name).join(', ')}`
    : `${containers} container${containers === 1 ? ' still stops' : 's still stop'}`;
