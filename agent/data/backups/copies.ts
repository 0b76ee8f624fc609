/**
 * Makes the temporary copies that restic reads on the host of the data: mirrors of folders, and plain copies
 * of single files.
 */
import { mkdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import type { HeldMirrorCopy } from '../mirror/copies.ts';
import { whileFrozen } from '../mirror/pause.ts';
import { MAX_SNAPSHOT_PAUSE_MS, openSnapshot, type VolumeSnapshot } from '../mirror/snapshot.ts';
import { removeFolder, runTool } from '../mirror/store.ts';
import type { BackupContext } from './request.ts';
import type { BackupSource } from './snapshot.ts';

export interface BackupCopier extends Omit<VolumeSnapshot, 'take'> {
  take(): Promise<{ sources: Omit<BackupSource, 'host'>[]; pauseMs: number }>;
}

/** Throws for a bind mount of a socket, pipe or device. */
export function isSingleFile(volume: string): boolean {
  const found = isBindPath(volume) ? statSync(volume, { throwIfNoEntry: false }) : undefined;
  if (!found || found.isDirectory() || found.isFile()) return found?.isFile() === true;
  throw new Error(`${volume} is neither a folder nor a file: list it under exclude`);
}

export async function folderCopier(
  member: BackupContext,
  volumes: string[],
  signal: AbortSignal,
): Promise<BackupCopier> {
  const snapshot = await openSnapshot(member, { volumes, signal, purpose: 'snapshot' });
  return {
    ...snapshot,
    async take() {
      const { copies, pauseMs } = await snapshot.take();
      return { sources: copies.map((copy, at) => mirrorAsSource(volumes[at]!, copy)), pauseMs };
    },
  };
}

export const mirrorAsSource = (
  name: string,
  { takenAtMs: takenAt, folder: source, lost }: HeldMirrorCopy,
) => ({
  name,
  takenAt,
  source,
  lost,
});

/** Each copy lies in a private folder beside its file, where reflinks work. */
export function fileCopier({ engine }: BackupContext, files: string[]): BackupCopier {
  const copies = files.map((name) => {
    const real = realpathSync(name);
    return { name, real, source: join(dirname(real), `.${basename(real)}.shoal-snapshot`, 'file') };
  });
  async function remove(): Promise<void> {
    for (const { source } of copies) await removeFolder(dirname(source)).catch(() => undefined);
  }
  return {
    prepare: async () => undefined,
    async take() {
      await remove();
      for (const { source } of copies) mkdirSync(dirname(source), { mode: 0o700 });
      const advice = () =>
        `without reflinks each file is read in full, so put ${files.join(', ')} on xfs or btrfs`;
      const pause = { volumes: files, limitMs: MAX_SNAPSHOT_PAUSE_MS, advice };
      const { takenAtMs: takenAt, pauseMs } = await whileFrozen(engine, pause, async () => {
        for (const { real, source } of copies) await runTool('cp', '-a', '--reflink=auto', real, source);
        return true;
      });
      return {
        sources: copies.map(({ name, source }) => ({ name, source, takenAt, isFile: true })),
        pauseMs,
      };
    },
    remove,
  };
}
