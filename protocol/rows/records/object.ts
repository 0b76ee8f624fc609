/**
 * Field groups of objects (`objects/`). An object is stored in rows of kind `service`, without a task
 * template. So hosts of every version pass it on, run nothing for it, and remove it by the same tombstones
 * and watermarks (rules O1, R3, W1).
 */

/** `{ type, name, content }` of an object of any type that has no older format */
export const OBJECT_GROUP = 'Object';

export const NETWORK_GROUP = 'Network';

/**
 * Groups of one version of a file. Pieces of the content are numbered from `Piece.0`. `adopted` says that a
 * compose file has sent the content of a version without a stack.
 */
export const FILE_GROUPS = {
  about: 'File',
  details: 'Details',
  adopted: 'Adopted',
  piece: 'Piece.',
} as const;

/** the key of sealed content, for each host that may read it */
export const OBJECT_KEYS_GROUP = 'Keys';

export const isFilePieceGroup = (group: string): boolean => group.startsWith(FILE_GROUPS.piece);

/** True for the groups that name an object or decide which hosts can read it. */
export const isHeaderOrKeysGroup = (group: string): boolean =>
  group === FILE_GROUPS.about ||
  group === OBJECT_KEYS_GROUP ||
  group === OBJECT_GROUP ||
  group === NETWORK_GROUP;
