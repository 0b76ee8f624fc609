/** Writes the content of a version in pieces, and joins them again. The pieces of secrets are encrypted. */

import type { FileKind } from '../../../base/contract/files.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { FILE_GROUPS } from '../../../rows/records/object.ts';
import { latest } from '../../../rows/records/table.ts';
import { writeAt } from '../../../rows/records/write.ts';
import { FILE_TYPES } from '../index.ts';
import { newKey, openKey, removedReaders, writeKeys } from '../keys.ts';
import { readersOf } from '../readers.ts';
import { passDetailsOn } from './details.ts';
import { declaringStack, newestOf, PIECE_BYTES, readVersion, type Version, versionsOf } from './versions.ts';

export interface Content {
  kind: FileKind;
  name: string;
  bytes: Uint8Array;
  isFolder: boolean;
}

const isSecret = ({ kind }: Pick<Version, 'kind'>): boolean => FILE_TYPES[kind].sealedFor !== null;

export function writeVersion(
  state: State,
  id: string,
  { kind, name, bytes, isFolder }: Content,
  stack: string | null,
): void {
  const pieces = Math.ceil(bytes.length / PIECE_BYTES);
  const write = (group: string, value: unknown): void =>
    writeAt(state, 'service', id, group, { writes: 1, value });
  const key = isSecret({ kind }) ? newKey(state, id, bytes) : null;
  const before = newestOf(state.table, kind, name);
  const exposedTo = key ? removedReadersOfEqual(state, kind, name, bytes) : [];
  if (before) passDetailsOn(state, before.id, id);
  const formerStack = stack === null ? declaringStack(state.table, kind, name) : undefined;
  const about = { kind, name, stack, bytes: bytes.length, pieces, isFolder };
  write(FILE_GROUPS.about, { ...about, ...(formerStack !== undefined && { formerStack }) });
  if (key) writeKeys(state, id, key, readersOf(state, FILE_TYPES[kind], id), exposedTo);
  for (let at = 0; at < pieces; at++) {
    const piece = bytes.slice(at * PIECE_BYTES, (at + 1) * PIECE_BYTES);
    write(FILE_GROUPS.piece + at, key ? state.crypto.encrypt(key, at, piece) : piece);
  }
}

/** Returns the removed hosts that know this content from an earlier version, as when a deploy brings back a file's old value. */
const removedReadersOfEqual = (state: State, kind: FileKind, name: string, bytes: Uint8Array): HostId[] =>
  versionsOf(state.table, kind, name).flatMap(({ id }) => {
    const hosts = removedReaders(state, id);
    return hosts.length > 0 && sameValue(readContent(state, id)?.bytes, bytes) ? hosts : [];
  });

/** The content, or null if this host lacks a piece or the key. */
export function readContent(state: State, id: string): { bytes: Uint8Array; isFolder: boolean } | null {
  const version = readVersion(state.table, id);
  if (!version) return null;
  const key = isSecret(version) ? openKey(state, id) : null;
  if (isSecret(version) && !key) return null;
  const bytes = new Uint8Array(version.bytes);
  let length = 0;
  for (let at = 0; at < version.pieces; at++) {
    const held = latest(state.table, 'service', id, FILE_GROUPS.piece + at)?.body.value;
    if (!(held instanceof Uint8Array)) return null;
    const piece = key ? state.crypto.decrypt(key, at, held) : held;
    if (!piece || length + piece.length > bytes.length) return null;
    bytes.set(piece, length);
    length += piece.length;
  }
  return length === bytes.length ? { bytes, isFolder: version.isFolder } : null;
}

/** True if the version has this content. False if either content is unknown. */
export function hasContent(
  state: State,
  id: string,
  content: Pick<Content, 'bytes' | 'isFolder'> | null,
): boolean {
  const held = readContent(state, id);
  return held !== null && held.isFolder === content?.isFolder && sameValue(held.bytes, content.bytes);
}

/**
 * True if this host has all pieces, and the key if the version is a secret. Cheaper than reading the content.
 */
export function isHere(state: State, id: string): boolean {
  const version = readVersion(state.table, id);
  if (!version || (isSecret(version) && !openKey(state, id))) return false;
  const groups = Array.from({ length: version.pieces }, (_, at) => FILE_GROUPS.piece + at);
  return groups.every((group) => latest(state.table, 'service', id, group) !== undefined);
}
