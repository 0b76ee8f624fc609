/**
 * The call `presentFiles`: looks for files inside folders of a host, and reveals nothing about paths outside
 * them.
 */
import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { cleanPath, isPathWithin } from '../../../protocol/base/formats/folder.ts';
import { list, object, text } from '../../../protocol/base/wire/shape.ts';
import { queryCall } from '../../between/calls/question.ts';
import { MAX_VOLUMES_PER_CALL } from './call-volumes.ts';

const pathList = list(text(4096), MAX_VOLUMES_PER_CALL);
const request = object({ folders: pathList, paths: pathList });

/** A symbolic link counts as present wherever it leads, since a container may have made it. */
function isPresentIn(folder: string, path: string): boolean {
  if (path !== cleanPath(path) || !isPathWithin(path, folder)) return false;
  let reached = folder;
  for (const name of path.slice(folder.length).split('/').filter(Boolean)) {
    reached = join(reached, name);
    const found = tryOr(undefined, () => lstatSync(reached));
    if (!found) return false;
    if (found.isSymbolicLink()) break;
  }
  return true;
}

export const existingPathsCall = queryCall({
  call: 'presentFiles',
  wanted: request,
  key: 'paths',
  answer: pathList,
  here: async (_parts: object, { folders, paths }) =>
    paths.filter((path) => folders.some((folder) => isPresentIn(folder, path))),
});
