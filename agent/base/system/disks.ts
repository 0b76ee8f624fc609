/** Measures the used and free space of the disks that a host depends on. */
import type { StatsFs } from 'node:fs';
import { stat, statfs } from 'node:fs/promises';
import type { DataDisk, DiskSpace } from '../../../protocol/base/load.ts';
import { isMountResponsive, readActiveMounts } from './mounts.ts';

const bytesOf = ({ blocks, bfree, bavail, bsize }: StatsFs): DiskSpace => ({
  usedBytes: (blocks - bfree) * bsize,
  freeBytes: bavail * bsize,
});

/**
 * Leaves out folders that this process cannot see, such as the engine's folders when the agent runs in a
 * container.
 */
export async function diskSpaces(folders: readonly string[]): Promise<DiskSpace[]> {
  const found = await Promise.all(folders.map((folder) => statfs(folder).catch(() => null)));
  return found.flatMap((disk) => (disk ? bytesOf(disk) : []));
}

export interface DataFolder {
  name: string;
  folder: string;
  isOfVolumes?: true;
}

/** Measures the disks of these places, except those that one of the folders `own` lies on. */
export async function measureDataDisks(
  places: readonly DataFolder[],
  own: readonly string[],
): Promise<DataDisk[]> {
  const mounts = readActiveMounts();
  const deviceOf = async (folder: string) =>
    (await isMountResponsive(folder, mounts)) ? (await stat(folder).catch(() => null))?.dev : undefined;
  const known: unknown[] = [undefined];
  for (const folder of own) known.push(await deviceOf(folder));
  const disks = new Map<unknown, DataDisk>();
  for (const { name, folder, isOfVolumes = false } of places) {
    const device = await deviceOf(folder);
    if (known.includes(device)) continue;
    disks.get(device)?.names.push(name);
    const found = disks.has(device) ? null : await statfs(folder).catch(() => null);
    if (!found) continue;
    // File systems without a limit report no files, or more free ones than there are.
    const inodes = { usedBytes: Math.max(0, found.files - found.ffree), freeBytes: found.ffree };
    disks.set(device, { names: [name], isOfVolumes, bytes: bytesOf(found), inodes });
  }
  return [...disks.values()];
}
