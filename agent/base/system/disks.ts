/** Measures the used and free space of the disks that a host depends on. */
import { statfs } from 'node:fs/promises';
import type { DiskSpace } from '../../../protocol/load.ts';

/** Leaves out folders that this process cannot see, such as the engine's folders when the agent runs in a container. */
export async function diskSpaces(folders: readonly string[]): Promise<DiskSpace[]> {
  const found = await Promise.all(folders.map((folder) => statfs(folder).catch(() => null)));
  return found.flatMap((disk) =>
    disk === null
      ? []
      : [{ usedBytes: (disk.blocks - disk.bfree) * disk.bsize, freeBytes: disk.bavail * disk.bsize }],
  );
}
