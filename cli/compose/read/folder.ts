/** Reads a small file or folder with its permissions. */
import { readdirSync, readFileSync, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import type { FileInput } from '../../../protocol/base/contract/files.ts';

/** One file, or the files of a folder, packed to be deployed with a service. */
export interface Packed {
  content: Pick<FileInput, 'content' | 'folder'>;
  /** mode and owner, if a single file was packed */
  place: { mode?: number; uid?: string; gid?: string };
  bytes: number;
  /** some of the files are readable by their owner only, as private keys are */
  isPrivate: boolean;
}

/** The files are too large together, or too many. */
export class TooLarge extends Error {}

/** Room for the path and the permissions of each file. */
const ENTRY_BYTES = 1_100;
export const MAX_FILES = 400;

const OTHERS_READ = 0o004;

/**
 * The owner matters only if nobody else can read the file. Otherwise each checkout by another user would be a
 * change.
 */
const permissionsOf = ({ mode, uid, gid }: Stats): { mode: number; uid?: number; gid?: number } => ({
  mode: mode & 0o777,
  ...((mode & OTHERS_READ) === 0 && { uid, gid }),
});

export const isPrivateFile = ({ mode }: { mode: number }): boolean => (mode & OTHERS_READ) === 0;

/**
 * Undefined if there is nothing to read at this path, or something else than files and folders, such as a
 * socket. Throws TooLarge above `most` bytes. Links are followed.
 */
export const packPath = (path: string, most: number): Packed | undefined => {
  try {
    const found = statSync(path);
    if (found.isDirectory()) return packFolder(path, most);
    if (!found.isFile()) return undefined;
    if (found.size > most) throw new TooLarge();
    const { mode, uid, gid } = permissionsOf(found);
    const owner = uid === undefined ? {} : { uid: String(uid), gid: String(gid) };
    const content = readFileSync(path);
    return {
      content: { content: content.toString('base64') },
      place: { mode, ...owner },
      bytes: content.length,
      isPrivate: isPrivateFile(found),
    };
  } catch (error) {
    if (error instanceof TooLarge) throw error;
    return undefined;
  }
};

const packFolder = (root: string, most: number): Packed | undefined => {
  const folder: NonNullable<FileInput['folder']> = [];
  let bytes = 0;
  const read = (below: string): boolean =>
    readdirSync(join(root, below))
      .toSorted()
      .every((name) => {
        const path = below === '' ? name : `${below}/${name}`;
        const found = statSync(join(root, path));
        bytes += ENTRY_BYTES + (found.isFile() ? found.size : 0);
        if (bytes > most || folder.length >= MAX_FILES) throw new TooLarge();
        const about = { path, ...permissionsOf(found) };
        if (found.isDirectory()) return folder.push(about) > 0 && read(path);
        if (!found.isFile()) return false;
        return folder.push({ ...about, content: readFileSync(join(root, path)).toString('base64') }) > 0;
      });
  if (!read('')) return undefined;
  const isPrivate = folder.some((one) => one.content !== undefined && isPrivateFile(one));
  return { content: { folder }, place: {}, bytes, isPrivate };
};
