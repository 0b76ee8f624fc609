/** The memory of one agent about standby copies. A host without any has no timer and no child for them. */
import { join } from 'node:path';
import type { LocalStandby, StandbySyncPlan } from '../../../protocol/base/contract/standby.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Log } from '../../base/system/log.ts';
import type { Core } from '../../loop/core.ts';
import type { VolumeArrivals } from '../volumes/arrivals.ts';
import type { VolumeContext } from '../volumes/call-volumes.ts';

/** The syncs of some volumes to one other host. */
export interface StandbySender {
  volumes: string[];
  to: HostId;
  everyMs: number;
  maxPauseMs: number | undefined;
  line: number;
  jobEndedAt: number | undefined;
  finalMarks: StandbySyncPlan['finalMarks'];
  stop: AbortController;
  /** ends the wait for the next sync */
  hurry: AbortController;
  /** why the last sync has failed */
  error: string | null;
  /** set while the pauses are near their limit */
  warning?: string | undefined;
}

export interface StandbyState {
  /** file that lists the last failover of each volume on this host */
  takeoversFile: string;
  sendings: Map<string, StandbySender>;
  /** the last report of this host's standbys to the core; the next one waits for it */
  report: Promise<unknown>;
  /** repeats the report while this host has standbys */
  watch?: NodeJS.Timeout;
  /** the standbys whose primary now has another folder, by volume */
  orphans: Map<string, Pick<LocalStandby, 'takenAt' | 'newFolder'>>;
}

export type StandbyContext = Core &
  VolumeContext & { engine: VolumeArrivals; standby: StandbyState; log: Log; closing: AbortSignal };

export const openStandbyState = (dataDir: string): StandbyState => ({
  takeoversFile: join(dataDir, 'takeovers.json'),
  sendings: new Map(),
  report: Promise.resolve(),
  orphans: new Map(),
});
