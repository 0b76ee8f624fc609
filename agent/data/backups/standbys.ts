/**
 * Backs up the standbys that this host keeps for another one, so that the backup does not affect the tasks
 * (rule G2).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { acquireMirrorCopy, type HeldMirrorCopy } from '../mirror/copies.ts';
import { decodeStandbyOrigin } from '../standby/origin.ts';
import { mirrorAsSource } from './copies.ts';
import type { BackupContext, BackupStepOf, BackupStepOptions } from './request.ts';
import { backUpSources, type VolumeBackupResult } from './snapshot.ts';

const LOOK_MS = 500;

/**
 * Waits until all standbys are from the same moment, after the start of the backup. An older standby would
 * lack writes that the backup's time promises.
 */
export async function backUpStandbys(
  member: BackupContext,
  request: BackupStepOf<'standbys'>,
  options: BackupStepOptions,
): Promise<VolumeBackupResult> {
  const { volumes, from, since, waitMs } = request;
  const host = member.loop.read((state) => hostName(state, from));
  const end = performance.now() + waitMs;
  for (; performance.now() < end; await sleep(LOOK_MS, null, { signal: options.signal })) {
    const held: (HeldMirrorCopy & { name: string })[] = [];
    try {
      for (const name of volumes) {
        const copy = await acquireMirrorCopy(member, name, 'standby');
        if (copy) held.push({ ...copy, name });
      }
      const takenAt = held[0]?.takenAtMs ?? 0;
      const fresh = held.filter(
        (one) => one.takenAtMs === takenAt && decodeStandbyOrigin(one.note)?.from === from,
      );
      if (takenAt < since || fresh.length < volumes.length) continue;
      const sources = held.map((copy) => ({ ...mirrorAsSource(copy.name, copy), host }));
      return { ...(await backUpSources(member, request, sources, options)), pauseMs: 0 };
    } finally {
      for (const { release } of held) release();
    }
  }
  throw new Error(`no new standby copy has arrived from ${host}`);
}
