/** Writes a config or secret to the folder of one container. */
import { chmodSync, chownSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FilePlan } from '../../protocol/engine.ts';
import { unpackFolder } from '../../protocol/files/folder.ts';

export interface FileContent {
  bytes: Uint8Array;
  isFolder: boolean;
}

export function writeFile(
  path: string,
  { uid, gid, mode }: FilePlan,
  { bytes, isFolder }: FileContent,
): void {
  if (!isFolder) return writeOne(path, bytes, uid, gid, mode);
  mkdirSync(path);
  for (const file of unpackFolder(bytes)) {
    const place = join(path, file.path);
    if (file.content) writeOne(place, file.content, file.uid ?? 0, file.gid ?? 0, file.mode);
    else mkdirSync(place);
  }
  // Set the modes of folders last, since a read-only folder could not be filled.
  for (const file of unpackFolder(bytes).toReversed())
    if (!file.content) own(join(path, file.path), file.uid ?? 0, file.gid ?? 0, file.mode);
  own(path, uid, gid, FOLDER_MODE);
}

const FOLDER_MODE = 0o755;

function writeOne(path: string, bytes: Uint8Array, uid: number, gid: number, mode: number): void {
  writeFileSync(path, bytes, { mode: 0o600, flag: 'wx' });
  own(path, uid, gid, mode);
}

/**
 * Only root can change a file's owner. A non-root agent runs its processes as its own user, who can read the files
 * anyway.
 */
function own(path: string, uid: number, gid: number, mode: number): void {
  if (process.getuid?.() === 0) chownSync(path, uid, gid);
  chmodSync(path, mode);
}
