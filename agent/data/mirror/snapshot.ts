/** Snapshots: short-lived copies of volumes on their own host, so that the tasks pause only for a moment. */
import { volumeHome } from '../../../protocol/model/volumes/home.ts';
import { retry } from '../../base/waiting.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { DataLocks } from '../volumes/locks.ts';
import { acquireMirrorCopy, type HeldMirrorCopy, listMirrors, removeMirror } from './copies.ts';
import { type MirrorContext, type MirrorOptions, openMirror } from './open.ts';

const RETRY_MS = 30_000;
/** Far above the limit of a standby: a snapshot is rare, and a long pause is better than none. */
export const MAX_SNAPSHOT_PAUSE_MS = 60_000;

/** The mirrors that live no longer than the command that made them. */
const SHORT_LIVED = ['export', 'snapshot', 'clone'] as const;

export interface VolumeSnapshot {
  /** Copies most files while the tasks run. */
  prepare(): Promise<unknown>;
  /** Completes the copies in one pause, and holds them for reading, in the order of the volumes. */
  take(): Promise<{ copies: HeldMirrorCopy[]; pauseMs: number }>;
  /** Deletes the copies. Never throws. */
  remove(): Promise<void>;
}

export type SnapshotContext = MirrorContext & { locks: Pick<DataLocks, 'snapshots'> };

type Options = Omit<MirrorOptions, 'host' | 'purpose'> & { purpose: (typeof SHORT_LIVED)[number] };

/** Rejects with a one-line error, for example if the disk has no room for the copies. */
export async function openSnapshot(context: SnapshotContext, options: Options): Promise<VolumeSnapshot> {
  const { volumes, purpose } = options;
  const { snapshots } = context.locks;
  const busy = volumes.find((volume) => snapshots.has(`${purpose} ${volume}`));
  if (busy !== undefined) throw new Error(`another copy of ${busy} has not finished yet: try again`);
  for (const volume of volumes) snapshots.add(`${purpose} ${volume}`);
  async function remove(): Promise<void> {
    for (const volume of volumes) await removeMirror(context, volume, purpose).catch(() => undefined);
    for (const volume of volumes) snapshots.delete(`${purpose} ${volume}`);
  }
  const host = context.loop.read(({ self }) => self);
  const mirror = await openMirror(context, { pauseLimitMs: MAX_SNAPSHOT_PAUSE_MS, ...options, host }).catch(
    (error) => remove().then(() => Promise.reject(error)),
  );
  return {
    prepare: () => mirror.sync('running'),
    async take() {
      const { pauseMs } = await mirror.sync('frozen').finally(mirror.close);
      const copies: HeldMirrorCopy[] = [];
      for (const volume of volumes) {
        const copy = await acquireMirrorCopy(context, volume, purpose);
        if (!copy) throw new Error(`the copy of ${volume} was removed in the meantime`);
        copies.push(copy);
      }
      return { copies, pauseMs };
    },
    remove: () => mirror.close().then(remove),
  };
}

/**
 * Throws if a volume has moved to another host while its snapshot was taken. The snapshot would have outdated
 * data.
 */
export function expectVolumesHere({ loop }: MirrorContext, volumes: readonly string[]): void {
  const moved = loop.read((state) => volumes.find((name) => volumeHome(state, name) !== state.self));
  if (moved !== undefined) throw new Error(`${moved} has moved to another host in the meantime`);
}

/**
 * Removes the copies that a killed agent has left, as soon as the engine answers (rule D21). Never throws.
 */
export function removeLeftoverSnapshots(engine: Engine, beforeMs = Date.now()): Promise<void> {
  async function remove(): Promise<void> {
    for (const { volume, purpose, touchedAtMs } of await listMirrors({ engine }))
      if (SHORT_LIVED.some((one) => one === purpose) && touchedAtMs < beforeMs)
        await removeMirror({ engine }, volume, purpose);
  }
  return retry(remove, { everyMs: RETRY_MS, ref: false });
}
