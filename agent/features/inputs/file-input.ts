/** Turns the files of a request into the form of the core, and back. */
import { z } from 'zod';
import type { FileInBackup } from '../../../protocol/base/contract/backup.ts';
import { FILE_KINDS, type FileInput } from '../../../protocol/base/contract/files.ts';
import type { State } from '../../../protocol/base/state.ts';
import { hlcOfStamp } from '../../../protocol/base/time.ts';
import { ShapeError } from '../../../protocol/base/wire/shape.ts';
import { packFolder, unpackFolder } from '../../../protocol/model/files/folder.ts';
import { readFileContent, type StoredFileContent } from '../../../protocol/model/objects/files/content.ts';
import { fileChangedAt, fileDetailsOf } from '../../../protocol/model/objects/files/details.ts';
import type { FileVersion } from '../../../protocol/model/objects/files/versions.ts';
import { FILES_API_TYPES } from '../../../protocol/model/objects/index.ts';
import { ApiError } from '../../base/api-error.ts';

const content = z.base64();

export const fileInputShape = z.strictObject({
  kind: z.enum(FILE_KINDS),
  name: z.string(),
  content: content.optional(),
  folder: z
    .array(
      z.strictObject({
        path: z.string(),
        mode: z.number().int(),
        uid: z.number().int().optional(),
        gid: z.number().int().optional(),
        content: content.optional(),
      }),
    )
    .optional(),
});

const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'base64'));

/** Throws a one-line error if the folder has a wrong path. */
export function decodeFileInput({ kind, name, content: text = '', folder }: FileInput): StoredFileContent {
  if (!folder) return { kind, name, bytes: bytesOf(text), isFolder: false };
  try {
    const files = folder.map(({ content: inner, ...file }) => ({
      ...file,
      ...(inner !== undefined && { content: bytesOf(inner) }),
    }));
    return { kind, name, bytes: packFolder(files), isFolder: true };
  } catch (error) {
    if (error instanceof ShapeError) throw new ApiError('BAD_REQUEST', `${kind} ${name}: ${error.message}`);
    throw error;
  }
}

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

/**
 * Converts a file's content to the form of a request, for a backup. Returns null if this host cannot read the
 * file.
 */
function inputOf(
  held: Pick<StoredFileContent, 'bytes' | 'isFolder'> | null,
): Pick<FileInput, 'content' | 'folder'> | null {
  if (!held?.isFolder) return held && { content: textOf(held.bytes) };
  const folder = unpackFolder(held.bytes).map(({ path, mode, uid, gid, content: inner }) => ({
    path,
    mode,
    ...(uid !== undefined && { uid }),
    ...(gid !== undefined && { gid }),
    ...(inner && { content: textOf(inner) }),
  }));
  return { folder };
}

/** Describes one version of a file for a backup. A backup without keys has no sealed content. */
export const toFileInBackup = (
  state: State,
  { id, kind, name, stack }: Pick<FileVersion, 'id' | 'kind' | 'name' | 'stack'>,
  isWithKeys: boolean,
): FileInBackup => ({
  kind,
  name,
  stack,
  stamp: Math.min(Number.MAX_SAFE_INTEGER, hlcOfStamp(id)),
  labels: fileDetailsOf(state.table, id).labels,
  labelsStamp: fileChangedAt(state.table, id),
  content: !FILES_API_TYPES[kind].sealedFor || isWithKeys ? inputOf(readFileContent(state, id)) : null,
});
