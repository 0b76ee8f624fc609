/** Replaces all files of a folder at once: a new folder takes its place. */
import { type BigIntStats, existsSync, lstatSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

/** The path of a hidden file or folder that belongs to a folder. */
export const hiddenSiblingPath = (folder: string, what: string): string =>
  join(dirname(folder), `.${basename(folder)}.shoal-${what}`);

/**
 * The staging folder for new files. It is on the same file system, so that a rename can replace the folder.
 */
export const stagingFolder = (folder: string): string => hiddenSiblingPath(folder, 'new');

const formerFolder = (folder: string): string => hiddenSiblingPath(folder, 'old');

const replaced = new Map<string, BigIntStats>();

/** Returns the stats of the old folder that this process has last replaced at this path. */
export const replacedFolderStats = (folder: string): BigIntStats | undefined => replaced.get(folder);

/**
 * Replaces the folder by its staging folder. The old files move to `former`; `removeReplacedFolder` deletes
 * the default one.
 */
export async function swapInStagingFolder(folder: string, former = formerFolder(folder)): Promise<void> {
  await removeReplacedFolder(folder);
  replaced.set(folder, lstatSync(folder, { bigint: true }));
  renameSync(folder, former);
  try {
    renameSync(stagingFolder(folder), folder);
  } catch (error) {
    renameSync(former, folder);
    throw error;
  }
}

export const removeReplacedFolder = (folder: string): Promise<void> =>
  rm(formerFolder(folder), { recursive: true, force: true });

/**
 * Puts the folder in the place of the empty folder `to`, and leaves an empty one behind. `recoverFolderSwap`
 * completes that after a crash.
 */
export async function moveFolderContents(folder: string, to: string): Promise<void> {
  await removeReplacedFolder(folder);
  mkdirSync(formerFolder(folder));
  renameSync(folder, to);
  recoverFolderSwap(folder);
}

/**
 * Returns the path of the file that marks a folder as a copy of data whose home is another host. A move may
 * replace the copy until somebody uses or changes it.
 */
export const replaceableMarkPath = (folder: string): string => hiddenSiblingPath(folder, 'spare');

export const hasReplaceableMark = (folder: string): boolean => existsSync(replaceableMarkPath(folder));

/** Prepares a folder for a task: recovers from an interrupted replacement, and removes the spare mark. */
export function prepareVolumeFolder(folder: string): void {
  recoverFolderSwap(folder);
  if (hasReplaceableMark(folder)) rmSync(replaceableMarkPath(folder));
}

/** Puts the former folder back if the agent was killed while it was replaced. */
export function recoverFolderSwap(folder: string): void {
  const former = formerFolder(folder);
  if (!existsSync(folder) && existsSync(former)) renameSync(former, folder);
}
