/**
 * Field groups of configs, secrets and logins. Each version of such a file is stored in rows of kind
 * `service`, without a task template. So hosts of every version pass it on, run nothing for it, and remove it
 * by the same tombstones and watermarks (rules R3, W1).
 */

/** Pieces of the content are numbered from `Piece.0`. */
export const FILE_GROUPS = { about: 'File', keys: 'Keys', details: 'Details', piece: 'Piece.' } as const;

export const isPieceGroup = (group: string): boolean => group.startsWith(FILE_GROUPS.piece);

/** True for the groups that decide which hosts can run a task with the file. */
export const decidesReaders = (group: string): boolean =>
  group === FILE_GROUPS.about || group === FILE_GROUPS.keys;
