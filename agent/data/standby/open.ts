/** The memory of one agent about standby copies. A host without any has no timer and no child for them. */
import { join } from 'node:path';
import type { HeldCopy, StandbySend } from '../../../protocol/base/contract/standby.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Log } from '../../base/system/log.ts';
import type { Core } from '../../loop/core.ts';
import type { Arrivals } from '../volumes/arrivals.ts';
import type { Looking } from '../volumes/call-volumes.ts';

/** The syncs of some volumes to one other host. */
export interface Sending {
  volumes: string[];
  to: HostId;
  everyMs: number;
  maxPauseMs: number | undefined;
  line: number;
  jobEndedAt: number | undefined;
  finalMarks: StandbySend['finalMarks'];
  stop: AbortController;
  /** ends the wait for the next sync */
  hurry: AbortController;
  /** why the last sync has failed */
  error: string | null;
  /** set while the pauses are near their limit */
  warning?: string | undefined;
}

export interface Standby {
  /** file that lists the last failover of each volume on this host */
  takeoversFile: string;
  sendings: Map<string, Sending>;
  /** the last report of this host's standbys to the core; the next one waits for it */
  report: Promise<unknown>;
  /** repeats the report while this host has standbys */
  watch?: NodeJS.Timeout;
  /** the standbys whose primary now has another folder, by volume */
  orphans: Map<string, Pick<HeldCopy, 'takenAt' | 'newFolder'>>;
}

export type Keeping = Core & Looking & { engine: Arrivals; standby: Standby; log: Log; closing: AbortSignal };

export const openStandby = (dataDir: string): Standby => ({
  takeoversFile: join(dataDir, 'takeovers.json'),
  sendings: new Map(),
  report: Promise.resolve(),
  orphans: new Map(),
});
