import { isBindPath } from '../../../protocol/base/formats/folder.ts';

/**
 * The error of a start whose volume is gone: an empty replacement would hide the loss (rule D2).
 * `protocol/model/volumes/advice.ts` adds what to do.
 */
export const missingVolumeError = (name: string): string =>
  `${isBindPath(name) ? 'bind mount' : 'volume'} ${name} is missing: is its disk mounted?`;

/** The error of a start that needs a file or folder which only other hosts may have. */
export const missingPathError = (path: string): string => `this host has no ${path}`;
