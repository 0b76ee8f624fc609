/** The checks that a move makes on the disk for a bind mount, whose files people edit too (rule M12). */
import { lstatSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isBelow } from '../../../protocol/base/formats/folder.ts';
import { presentMounts } from '../../base/system/mounts.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { freshFolder, isSpare, spareMark } from '../../drivers/engine/replace-folder.ts';
import type { Arrival } from './arrivals.ts';

/** A move installs a folder by a rename, and copies only one file system. `real`: the path with symbolic links resolved. */
export function expectPlainFolder(volume: string, real: string): void {
  if (!statSync(real).isDirectory())
    throw new Error(
      `${volume} cannot move, because it is a single file: put it into a folder and mount that, or mount it read-only`,
    );
  const mount = presentMounts().find(({ point }) => isBelow(point, real));
  if (mount)
    throw new Error(
      `${volume} cannot move, because ${mount.point} is a mount point: keep the data in a folder below a mount point, or in a named volume`,
    );
}

/** Otherwise a move would send an empty folder, or put the files where no task finds them. */
export async function expectOnHost({ folders }: Pick<Engine, 'folders'>, volume: string): Promise<void> {
  if (!folders || (await folders.isOnHost(volume))) return;
  throw new Error(
    `${volume} cannot move, because the agent's container does not mount it: mount a folder above it at the same path, as in \`-v /srv:/srv:rslave\``,
  );
}

/** Survives a rename, but changes if the folder is replaced, or gains or loses an entry. */
function stampOf(folder: string): string {
  const { ino, birthtimeNs, mtimeNs } = statSync(folder, { bigint: true });
  return `${ino}:${birthtimeNs}:${mtimeNs}`;
}

/** Marks the copy that is about to be installed, and the folder that it replaces, since the agent may die before the rename. */
export const markOwnCopy = ({ folder, real }: Arrival): void =>
  writeFileSync(spareMark(folder), [real, freshFolder(real)].map(stampOf).join(' '));

async function hasChangedSince(folder: string, ms: number): Promise<boolean> {
  for (const name of await readdir(folder)) {
    const path = join(folder, name);
    const stats = lstatSync(path);
    if (stats.ctimeMs > ms || (stats.isDirectory() && (await hasChangedSince(path, ms)))) return true;
  }
  return false;
}

async function isOwnCopy({ folder, real }: Arrival): Promise<boolean> {
  const mark = spareMark(folder);
  if (!isSpare(folder) || !readFileSync(mark, 'utf8').split(' ').includes(stampOf(real))) return false;
  return !(await hasChangedSince(real, statSync(mark).mtimeMs));
}

/** Throws unless the target's folder is empty, or is the copy of an earlier move that nobody has used or changed. */
export async function expectReplaceable(volume: string, arrival: Arrival, mustKeep = false): Promise<void> {
  expectPlainFolder(volume, arrival.real);
  if (readdirSync(arrival.real).length === 0 || (!mustKeep && (await isOwnCopy(arrival)))) return;
  throw new Error(
    `${volume} already has files on this host, and a move never replaces them: rename that folder, then try again`,
  );
}
