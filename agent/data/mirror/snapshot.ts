/** Takes a copy of a volume on its own host for `volume backup`, so that the tasks pause only for a moment. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LONGEST_TIMER_MS } from '../../base/waiting.ts';
import type { Engine, VolumeFreeze } from '../../drivers/engine/engine.ts';
import { listMirrors, removeMirror, wholeMirror } from './copies.ts';
import { type Mirroring, openMirror } from './open.ts';
import type { Purpose } from './store.ts';

/** The files of a volume, kept from changing until `release`. */
export interface Still extends Omit<VolumeFreeze, 'commit'> {
  folder: string;
  /** timeout for a reader that takes no data */
  timeoutMs?: number | undefined;
}

/** Without a snapshot the tasks pause for the whole backup, so a long pause is still the better one. */
const PAUSE_LIMIT_MS = 10_000;
const RETRY_MS = 30_000;
/** The mirrors that live no longer than the command that made them. */
const SHORT_LIVED: readonly Purpose[] = ['export', 'snapshot', 'clone'];

/** the volumes that have a snapshot now */
const taken = new Set<string>();

/** Rejects with one line, as when the disk has no room for the copy. */
export async function takeSnapshot(context: Mirroring, volume: string, signal: AbortSignal): Promise<Still> {
  if (taken.has(volume)) throw new Error('another backup of it runs');
  taken.add(volume);
  const release = (): Promise<void> =>
    removeMirror(context, volume, 'export').finally(() => taken.delete(volume));
  try {
    const host = context.loop.read(({ self }) => self);
    const wanted = { volumes: [volume], host, signal, pauseLimitMs: PAUSE_LIMIT_MS };
    const mirror = await openMirror(context, { ...wanted, purpose: 'export' });
    await mirror.pass('frozen').finally(mirror.close);
    const copy = await wholeMirror(context, volume, 'export');
    if (!copy) throw new Error('the copy was removed meanwhile');
    const check = async (): Promise<void> => copy.lost.throwIfAborted();
    return { folder: copy.folder, timeoutMs: LONGEST_TIMER_MS, check, release };
  } catch (error) {
    await release().catch(() => undefined);
    throw error;
  }
}

/** Removes the copies that a killed agent has left, as soon as the engine answers (rule D21). Never throws. */
export async function removeLeftSnapshots(engine: Engine, beforeMs = Date.now()): Promise<void> {
  try {
    for (const { volume, purpose, touchedAtMs } of await listMirrors({ engine }))
      if (SHORT_LIVED.includes(purpose) && touchedAtMs < beforeMs)
        await removeMirror({ engine }, volume, purpose);
  } catch {
    await sleep(RETRY_MS, null, { ref: false });
    void removeLeftSnapshots(engine, beforeMs);
  }
}
