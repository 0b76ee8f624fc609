/** Distinguishes a folder with data from an empty one that a checkout or Docker has created. */
import { tryOr } from '../failures/try-or.ts';

/** The part of Node's `opendirSync` that the search needs. */
type Open = (path: string) => {
  readSync(): { name: string; isDirectory(): boolean } | null;
  closeSync(): void;
};

/** Files that keep an empty folder in git, and those that systems put there. */
const PLACEHOLDER =
  /^(\.git(keep|ignore)|\.keep(me)?|\.placeholder|\.empty|\.DS_Store|lost\+found|readme(\.\w+)?)$/i;

export const isPlaceholderFile = (name: string): boolean => PLACEHOLDER.test(name);

/** A folder with more entries counts as filled, so that the search ends soon. */
export const MAX_EMPTY_FOLDER_ENTRIES = 100;

/**
 * True if the folder has only placeholders and empty folders. False for a file, and for a folder that cannot
 * be read.
 */
export function isEmptyFolder(path: string, open: Open): boolean {
  let entries = 0;
  const isEmpty = (folder: string): boolean => {
    const dir = open(folder);
    try {
      for (let entry = dir.readSync(); entry; entry = dir.readSync()) {
        if (++entries > MAX_EMPTY_FOLDER_ENTRIES) return false;
        if (isPlaceholderFile(entry.name)) continue;
        if (!entry.isDirectory() || !isEmpty(`${folder}/${entry.name}`)) return false;
      }
      return true;
    } finally {
      dir.closeSync();
    }
  };
  return tryOr(false, () => isEmpty(path));
}
