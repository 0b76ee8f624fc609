/** Decides where a copy goes, by the rules of `cp` and `docker cp`. Both directions use the same rules. */
import { posix } from 'node:path';
import { badRequest } from '../../base/failure.ts';

export interface Source {
  name: string;
  isFolder: boolean;
  /** true if the path ends with `/.`: copies only the files in the folder, not the folder itself */
  isContents: boolean;
}

export interface Target {
  /** absolute path without links */
  path: string;
  /** null if the path does not exist */
  found: { isFolder: boolean; isSpecial: boolean } | null;
  /** true if the path ends with a slash */
  mustBeFolder: boolean;
}

export interface Place {
  /** folder for the copy, which must exist */
  folder: string;
  /** name of the copy in that folder; null: only the contents of the source go there */
  name: string | null;
}

/** True for `.`, `/etc/.` and other paths that end with such a dot. */
export const isContents = (path: string): boolean => /(^|\/)\.\/*$/.test(path);

/** Finds the place for a copy. Throws CommandError if `cp` would refuse it. */
export const placeFor = (source: Source, { path, found, mustBeFolder }: Target): Place => {
  if (found?.isFolder) return { folder: path, name: source.isContents ? null : source.name };
  // Never replace a device, pipe or socket: a machine without its /dev/null is broken.
  if (found?.isSpecial)
    throw badRequest(`${path} is a device, a pipe or a socket: specify a file or a folder`);
  if (found && source.isFolder)
    throw badRequest(`${path} is a file, and cannot be overwritten with a folder`);
  if (found && mustBeFolder) throw badRequest(`${path} is a file, not a folder`);
  if (!found && mustBeFolder && !source.isFolder) throw badRequest(`there is no folder ${path}`);
  return { folder: posix.dirname(path), name: posix.basename(path) };
};
