/** Tells a folder with data from one that a checkout or Docker has merely made. */
import { opendirSync } from 'node:fs';
import { join } from 'node:path';

/** Files that keep an empty folder in git, and those that systems put there. */
const PLACEHOLDER =
  /^(\.git(keep|ignore)|\.keep(me)?|\.placeholder|\.empty|\.DS_Store|lost\+found|readme(\.\w+)?)$/i;
/** A folder with more entries counts as filled, so that the search ends soon. */
const MOST_ENTRIES = 100;

/** True if the folder has only placeholders and empty folders. False for a file, and for a folder that the agent may not read. */
export function isEmptyFolder(path: string): boolean {
  let entries = 0;
  const isEmpty = (folder: string): boolean => {
    const dir = opendirSync(folder);
    try {
      for (let entry = dir.readSync(); entry; entry = dir.readSync()) {
        if (++entries > MOST_ENTRIES) return false;
        if (PLACEHOLDER.test(entry.name)) continue;
        if (!entry.isDirectory() || !isEmpty(join(folder, entry.name))) return false;
      }
      return true;
    } finally {
      dir.closeSync();
    }
  };
  try {
    return isEmpty(path);
  } catch {
    return false;
  }
}
