/** Writes the content of a version in pieces, and joins them again. The pieces of secrets are encrypted. */

import type { FileKind } from '../../../base/contract/files.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { FILE_GROUPS } from '../../../rows/records/object.ts';
import { latestEntry } from '../../../rows/records/table.ts';
import { writeAtCommandStamp } from '../../../rows/records/write.ts';
import { FILES_API_TYPES } from '../index.ts';
import { deriveObjectKey, openObjectKey, removedKeyHolders, writeObjectKeys } from '../keys.ts';
import { objectReadersOf } from '../readers.ts';
import { copyFileDetails } from './details.ts';
import {
  declaringStack,
  FILE_PIECE_BYTES,
  type FileVersion,
  fileVersionsOf,
  newestFileVersion,
  readFileVersion,
} from './versions.ts';

export interface StoredFileContent {
  kind: FileKind;
  name: string;
  bytes: Uint8Array;
  isFolder: boolean;
}

const isSecret = ({ kind }: Pick<FileVersion, 'kind'>): boolean => FILES_API_TYPES[kind].sealedFor !== null;

export function writeFileVersion(
  state: State,
  id: string,
  { kind, name, bytes, isFolder }: StoredFileContent,
  stack: string | null,
): void {
  const pieces = Math.ceil(bytes.length / FILE_PIECE_BYTES);
  const write = (group: string, value: unknown): void =>
    writeAtCommandStamp(state, 'service', id, group, { writes: 1, value });
  const key = isSecret({ kind }) ? deriveObjectKey(state, id, bytes) : null;
  const before = newestFileVersion(state.table, kind, name);
  const exposedTo = key ? removedReadersOfEqual(state, kind, name, bytes) : [];
  if (before) copyFileDetails(state, before.id, id);
  const formerStack = stack === null ? declaringStack(state.table, kind, name) : undefined;
  const about = { kind, name, stack, bytes: bytes.length, pieces, isFolder };
  const isByCommand = stack === null && (kind === 'config' || kind === 'secret');
  write(FILE_GROUPS.about, {
    ...about,
    ...(formerStack !== undefined && { formerStack }),
    ...(isByCommand && { isByCommand }),
  });
  if (key) writeObjectKeys(state, id, key, objectReadersOf(state, FILES_API_TYPES[kind], id), exposedTo);
  for (let at = 0; at < pieces; at++) {
    const piece = bytes.slice(at * FILE_PIECE_BYTES, (at + 1) * FILE_PIECE_BYTES);
    write(FILE_GROUPS.piece + at, key ? state.crypto.encrypt(key, at, piece) : piece);
  }
}

/**
 * Returns the removed hosts that know this content from an earlier version, as when a deploy brings back a
 * file's old value.
 */
const removedReadersOfEqual = (state: State, kind: FileKind, name: string, bytes: Uint8Array): HostId[] =>
  fileVersionsOf(state.table, kind, name).flatMap(({ id }) => {
    const hosts = removedKeyHolders(state, id);
    return hosts.length > 0 && sameValue(readFileContent(state, id)?.bytes, bytes) ? hosts : [];
  });

/** The content, or null if this host lacks a piece or the key. */
export function readFileContent(state: State, id: string): { bytes: Uint8Array; isFolder: boolean } | null {
  const version = readFileVersion(state.table, id);
  if (!version) return null;
  const key = isSecret(version) ? openObjectKey(state, id) : null;
  if (isSecret(version) && !key) return null;
  const bytes = new Uint8Array(version.bytes);
  let length = 0;
  for (let at = 0; at < version.pieces; at++) {
    const held = latestEntry(state.table, 'service', id, FILE_GROUPS.piece + at)?.body.value;
    if (!(held instanceof Uint8Array)) return null;
    const piece = key ? state.crypto.decrypt(key, at, held) : held;
    if (!piece || length + piece.length > bytes.length) return null;
    bytes.set(piece, length);
    length += piece.length;
  }
  return length === bytes.length ? { bytes, isFolder: version.isFolder } : null;
}

/** True if the version has this content. False if either content is unknown. */
export function isSameFileContent(
  state: State,
  id: string,
  content: Pick<StoredFileContent, 'bytes' | 'isFolder'> | null,
): boolean {
  const held = readFileContent(state, id);
  return held !== null && held.isFolder === content?.isFolder && sameValue(held.bytes, content.bytes);
}

/**
 * True if this host has all pieces, and the key if the version is a secret. Cheaper than reading the content.
 */
export function isFileVersionReadable(state: State, id: string): boolean {
  const version = readFileVersion(state.table, id);
  if (!version || (isSecret(version) && !openObjectKey(state, id))) return false;
  const groups = Array.from({ length: version.pieces }, (_, at) => FILE_GROUPS.piece + at);
  return groups.every((group) => latestEntry(state.table, 'service', id, group) !== undefined);
}
