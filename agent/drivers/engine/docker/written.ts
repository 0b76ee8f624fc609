/** Finds out whether a task has written a file to an anonymous volume (rule D19). */

import type { Stats } from 'node:fs';
import { lstat, opendir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isPlaceholderFile } from '../../../../protocol/base/formats/empty-folder.ts';

/** A database's volume may be its user's home, where shells and clients leave their history. */
const HISTORY_FILE = /^\.\w+_history$/;

/** Returns when Docker has made the volume with this folder. Files of the image keep their earlier times. */
async function createdAt(folder: string): Promise<number> {
  const { birthtimeMs, mtimeMs } = await lstat(dirname(folder));
  return Math.min(birthtimeMs || mtimeMs, mtimeMs);
}

/** The time that Docker gets to copy the image's files, and an entrypoint to change their owner. */
const MAX_SETUP_MS = 60_000;

/** In Unix ms. `startedAt`: the latest start; absent if there was none. */
export interface ContainerTimes {
  createdAt: number;
  startedAt?: number | undefined;
}

/** Finds a file that has come with its old date, as by `tar x`, `cp -p` or `mv`. */
function hasArrivedLater(file: Stats, volumeAt: number, { createdAt, startedAt }: ContainerTimes): boolean {
  const copiedAt = Math.min(volumeAt + MAX_SETUP_MS, startedAt ?? Number.POSITIVE_INFINITY);
  return file.birthtimeMs > copiedAt || file.ctimeMs > createdAt + MAX_SETUP_MS;
}

/**
 * `mountPoints`: the paths in the folder at which the container has other mounts, for which Docker creates
 * empty files. `isSeeded`: the image has filled the volume. A folder that cannot be read counts as written.
 */
export function hasWrittenFile(
  folder: string,
  mountPoints: readonly string[],
  isSeeded: boolean,
  container: ContainerTimes,
): Promise<boolean> {
  let since: number | undefined;
  async function search(path: string): Promise<boolean> {
    for await (const entry of await opendir(path)) {
      const inner = `${path}/${entry.name}`;
      if (mountPoints.includes(inner) || HISTORY_FILE.test(entry.name)) continue;
      if (entry.isDirectory() ? await search(inner) : entry.isFile() && (await counts(inner, entry.name)))
        return true;
    }
    return false;
  }
  async function counts(path: string, name: string): Promise<boolean> {
    const file = await lstat(path);
    const { size, mtimeMs, ctimeMs } = file;
    if (size > 0 && !isSeeded) return true;
    if (size === 0 && isPlaceholderFile(name)) return false;
    since ??= await createdAt(folder);
    if (size > 0 && hasArrivedLater(file, since, container)) return true;
    // A file that is dated after its last change was copied from an image with a time in the future.
    return mtimeMs >= since && mtimeMs <= ctimeMs;
  }
  return search(folder).catch(() => true);
}
