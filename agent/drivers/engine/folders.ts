/** Host folders that tasks write to through bind mounts. */
import { existsSync, mkdirSync, opendirSync, statSync } from 'node:fs';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isEmptyFolder } from '../../../protocol/base/formats/empty-folder.ts';
import type { StoredVolume } from './contract.ts';
import { missingVolumeError } from './missing-volume.ts';
import { recoverFolderSwap } from './replace-folder.ts';

/**
 * True if the path does not exist. False if this agent may not access it: the engine may have more
 * permissions.
 */
export const isPathMissing = (path: string): boolean =>
  tryOr(false, () => statSync(path, { throwIfNoEntry: false }) === undefined);

/**
 * Creates a folder at its first use, since Docker refuses to mount a missing folder. Later the folder must
 * exist: an empty replacement would hide the loss of its data (rule D2). `name` is the volume's name, for the
 * error message.
 */
export function ensureBindFolder(path: string, mayCreate: boolean, name = path): void {
  recoverFolderSwap(path);
  if (!isPathMissing(path)) return;
  if (!mayCreate) throw new Error(missingVolumeError(name));
  mkdirSync(path, { recursive: true });
}

export const listFolderVolumes = (paths: readonly string[]): StoredVolume[] =>
  paths.filter((path) => existsSync(path)).map((name) => ({ name, bytes: null, ...emptyFolderFlag(name) }));

/** Marks a listed volume whose folder holds no data. */
export const emptyFolderFlag = (folder: string): Pick<StoredVolume, 'isEmpty'> =>
  isEmptyFolder(folder, opendirSync) ? { isEmpty: true } : {};
