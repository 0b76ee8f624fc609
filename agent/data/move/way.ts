/**
 * The parts that both ways of moving files share: by blocks while the tasks run, and as a tar where a host
 * cannot copy blocks.
 */
import type { MoveProgress } from '../../../protocol/base/contract/moves.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Engine, VolumeFreeze } from '../../drivers/engine/engine.ts';
import type { ImagePullContext } from '../../features/images/prepare.ts';
import type { Core } from '../../loop/core.ts';
import type { VolumeArrivals } from '../volumes/arrivals.ts';
import type { DataLocks } from '../volumes/locks.ts';
import type { PartialMovesContext } from './call-partial.ts';

export type MoveContext = Core &
  PartialMovesContext &
  ImagePullContext & { engine: Engine & VolumeArrivals; locks: Pick<DataLocks, 'moved'> };

export type MoveEvent =
  { message: string } | { note: string } | { progress: string[] } | { copied: MoveProgress };

/** One move, on the host that has the data. */
export interface ActiveMove {
  member: MoveContext;
  /** the target, and its name */
  host: HostId;
  name: string;
  /** the volumes with files */
  volumes: string[];
  /** the names of the services that move, for people; empty if none */
  services: string;
  bytesPerSecond: number | undefined;
  /** aborts when the move is given up or has ended */
  over: AbortController;
  tell(news: MoveEvent): void;
}

export interface MoveTransfer {
  /** Copies as much as can be copied while the tasks run. */
  whileRunning(): Promise<void>;
  /**
   * Copies the rest, and resolves when the target has the volumes in place. `freezes`: one for each volume.
   */
  whileStopped(freezes: readonly VolumeFreeze[]): Promise<void>;
  /** the bytes sent so far */
  sent(): number;
  /** `fault`: why the move broke off; undefined if the target has the volumes. Never throws. */
  close(fault: unknown): Promise<void>;
}

const PROGRESS_MS = 500;

/**
 * Returns a function that passes progress on with its speed, twice a second at most and at each new stage.
 */
export function moveProgressReporter({
  name,
  tell,
}: ActiveMove): (now: Omit<MoveProgress, 'to' | 'bytesPerSecond'>) => void {
  let last = { at: 0, bytes: 0, stage: '' };
  return (now) => {
    const at = performance.now();
    const isSameStage = now.stage === last.stage;
    if (isSameStage && at - last.at < PROGRESS_MS) return;
    const bytesPerSecond = isSameStage ? Math.round(((now.bytes - last.bytes) * 1_000) / (at - last.at)) : 0;
    last = { at, bytes: now.bytes, stage: now.stage };
    tell({ copied: { ...now, to: name, bytesPerSecond } });
  };
}
