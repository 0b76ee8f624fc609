/** Lists the versions of configs, secrets and logins. `records/object.ts` says how they are stored. */

import { FILE_KINDS, type FileKind } from '../../../base/contract/files.ts';
import { tryOr } from '../../../base/failures/try-or.ts';
import { hlcOfStamp } from '../../../base/time.ts';
import { flag, integer, nullable, object, oneOf, optional, text } from '../../../base/wire/shape.ts';
import { FILE_GROUPS } from '../../../rows/records/object.ts';
import { REMOVED_GROUP } from '../../../rows/records/service.ts';
import { hasEntry, latestEntry, rowIds, type Table } from '../../../rows/records/table.ts';

/** Each piece fits into one row. */
export const FILE_PIECE_BYTES = 60 * 1024;
const MAX_PIECES = 100;

const shape = object({
  kind: oneOf<FileKind>(...FILE_KINDS),
  name: text(300),
  /** the stack whose compose file declares this file; the file is removed with the services that use it */
  stack: nullable(text(100)),
  /** the stack of an earlier version, if a command has set this one */
  formerStack: optional(text(100)),
  /** only from 0.9: true for a config or secret without a stack */
  isByCommand: optional(flag),
  // A reader allocates all bytes at once, so no member may declare more than the pieces can hold.
  bytes: integer(0, MAX_PIECES * FILE_PIECE_BYTES),
  pieces: integer(0, MAX_PIECES),
  /** the content is a packed folder (`files/folder.ts`) */
  isFolder: flag,
  /** only from 0.5: the folder that was packed, if its host mounts it in place of this copy (rule D6) */
  origin: optional(object({ host: text(100), path: text(4_096), inode: text(100) })),
});

export interface FileVersion extends ReturnType<typeof shape> {
  id: string;
}

/**
 * Cache of versions by table, since placement reads them constantly. `at`: when the table's services last
 * changed.
 */
const known = new WeakMap<Table, { at: number; found: readonly FileVersion[] }>();

/** All versions, the newest first. */
export function allFileVersions(table: Table): readonly FileVersion[] {
  const held = known.get(table);
  if (held?.at === table.servicesChangedAt) return held.found;
  const found = rowIds(table, 'service')
    .flatMap((id) => readFileVersion(table, id) ?? [])
    .sort((a, b) => hlcOfStamp(b.id) - hlcOfStamp(a.id) || (a.id < b.id ? 1 : -1));
  known.set(table, { at: table.servicesChangedAt, found });
  return found;
}

/**
 * Undefined if there is no such version any more. Members may write anything, so an unreadable one counts as
 * missing.
 */
export function readFileVersion(table: Table, id: string): FileVersion | undefined {
  const about = latestEntry(table, 'service', id, FILE_GROUPS.about);
  if (!about || hasEntry(table, 'service', id, REMOVED_GROUP)) return undefined;
  return tryOr(undefined, () => ({ id, ...shape(about.body.value, '') }));
}

/** Returns the stack whose compose file declares this file, also after commands have set its content. */
export const declaringStack = (table: Table, kind: FileKind, name: string): string | undefined =>
  fileVersionsOf(table, kind, name).flatMap(({ stack, formerStack }) => stack ?? formerStack ?? [])[0];

export const fileVersionsOf = (table: Table, kind: FileKind, name: string): FileVersion[] =>
  allFileVersions(table).filter((version) => version.kind === kind && version.name === name);

export const newestFileVersion = (table: Table, kind: FileKind, name: string): FileVersion | undefined =>
  allFileVersions(table).find((version) => version.kind === kind && version.name === name);
