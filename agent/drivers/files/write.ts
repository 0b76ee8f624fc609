/** Writes a config or secret to the folder of one container. */
import { chmodSync, chownSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FileMountPlan } from '../../../protocol/base/engine.ts';
import { unpackFolder } from '../../../protocol/model/files/folder.ts';

export interface FileContent {
  bytes: Uint8Array;
  isFolder: boolean;
}

/** `root`: the host's ids of the container's root. With `userns-remap` all owners are shifted by them. */
export function writeConfigFile(
  path: string,
  { uid, gid, mode }: FileMountPlan,
  { bytes, isFolder }: FileContent,
  root = { uid: 0, gid: 0 },
): void {
  const own = (place: string, owner: { uid?: number; gid?: number; mode: number }): void => {
    // Only root can change a file's owner. A non-root agent runs its processes as its own user, who can read
    // the files anyway.
    if (process.getuid?.() === 0) chownSync(place, root.uid + (owner.uid ?? 0), root.gid + (owner.gid ?? 0));
    chmodSync(place, owner.mode);
  };
  const files = isFolder ? unpackFolder(bytes) : [];
  create(path, isFolder ? undefined : bytes);
  for (const file of files) create(join(path, file.path), file.content);
  // Set the modes last, since a read-only folder could not be filled.
  for (const file of files.toReversed()) own(join(path, file.path), file);
  own(path, { uid, gid, mode: isFolder ? FOLDER_MODE : mode });
}

const FOLDER_MODE = 0o755;

/** Creates a file, or a folder if there is no content. */
function create(path: string, content: Uint8Array | null | undefined): void {
  if (content) writeFileSync(path, content, { mode: 0o600, flag: 'wx' });
  else mkdirSync(path);
}
