/**
 * Checks the files of a command, and chooses the versions that they become. Nothing is written before the
 * whole command is checked.
 */

import type { Failure } from '../../../base/contract/errors.ts';
import type { FileKind } from '../../../base/contract/files.ts';
import { failure } from '../../../base/failures/errors.ts';
import { MAX_BYTES_BY_FILE_KIND, MAX_STACK_FILES_TOTAL_BYTES } from '../../../base/formats/files.ts';
import type { State } from '../../../base/state.ts';
import {
  isSameFileContent,
  type StoredFileContent,
  writeFileVersion,
} from '../../../model/objects/files/content.ts';
import { adoptFileVersion, replacesManualContent } from '../../../model/objects/files/manual.ts';
import { unusedFileVersions } from '../../../model/objects/files/needed.ts';
import {
  allFileVersions,
  type FileVersion,
  newestFileVersion,
} from '../../../model/objects/files/versions.ts';
import { FILES_API_TYPES } from '../../../model/objects/index.ts';
import { newStampId, removeService } from '../../../model/services/write.ts';

/**
 * Limit on the total size of all file versions in the mesh. Hosts keep 32 MiB of rows from one host
 * (`config.ts`), so one host could write all files.
 */
export const MAX_STORED_FILES_BYTES = 16 * 1024 * 1024;

/** Versions for new content, which are not written yet. */
export interface PreparedFileVersions {
  /** by kind and name */
  ids: ReadonlyMap<string, string>;
  /** all that the command has sent, changed or not */
  contents: readonly StoredFileContent[];
  has(kind: FileKind, name: string): boolean;
  /** True if the new content would replace a value that only a command has set. */
  replacesManual(kind: FileKind, name: string): boolean;
  write(): void;
}

export const fileKey = ({ kind, name }: Pick<FileVersion, 'kind' | 'name'>): string => `${kind} ${name}`;

/** Checks files and chooses the ids of their versions. Content that is there already keeps its version. */
export function prepareFileVersions(
  state: State,
  contents: readonly StoredFileContent[],
  stack: string | null,
): PreparedFileVersions | Failure {
  const unneeded = new Set(unusedFileVersions(state));
  const ids = new Map<string, string>();
  const added: { id: string; content: StoredFileContent }[] = [];
  for (const content of contents) {
    const fault = ids.has(fileKey(content)) ? `${fileKey(content)} is given twice` : faultOf(content);
    if (fault !== null) return failure('BAD_REQUEST', fault);
    const held = newestFileVersion(state.table, content.kind, content.name);
    const isKept = held && !unneeded.has(held) && isSameFileContent(state, held.id, content);
    const id = isKept ? held.id : newStampId(state);
    ids.set(fileKey(content), id);
    if (!isKept) added.push({ id, content });
  }
  const ended = versionsInTheWay(state, unneeded, sizeOf(added.map(({ content }) => content.bytes)));
  const full = ended === null ? MESH_FULL : stackFault(contents, stack);
  if (full !== null) return failure('BAD_REQUEST', full);
  return {
    ids,
    contents,
    has: (kind, name) => ids.has(fileKey({ kind, name })),
    replacesManual: (kind, name) =>
      contents.some((one) => one.kind === kind && one.name === name && replacesManualContent(state, one)),
    write() {
      for (const { id } of ended ?? []) removeService(state, id);
      for (const { id, content } of added) writeFileVersion(state, id, content, stack);
      if (stack !== null) for (const id of ids.values()) adoptFileVersion(state, id);
    },
  };
}

const MESH_FULL = `configs and secrets of all stacks are limited to ${inMb(MAX_STORED_FILES_BYTES)} in total: remove some, or put large files into an image or a volume`;

const sizeOf = (all: readonly { length: number }[]): number =>
  all.reduce((sum, { length }) => sum + length, 0);

function faultOf({ kind, name, bytes }: StoredFileContent): string | null {
  const { pattern, advice: rule } = FILES_API_TYPES[kind].names;
  if (!pattern.test(name)) return `'${name}' is not a valid ${kind} name: ${rule}`;
  if (bytes.length <= MAX_BYTES_BY_FILE_KIND[kind]) return null;
  const advice = kind === 'config' ? 'put it into the image or a volume' : 'keep only what must stay secret';
  return `${kind} ${name} has ${bytes.length} bytes, but the limit is ${MAX_BYTES_BY_FILE_KIND[kind]}: ${advice}`;
}

/**
 * Returns the unneeded versions that must be removed to make space for the new ones; null if even that is not
 * enough.
 */
function versionsInTheWay(
  { table }: State,
  unneeded: ReadonlySet<FileVersion>,
  added: number,
): FileVersion[] | null {
  const total = (found: readonly FileVersion[]): number => found.reduce((sum, { bytes }) => sum + bytes, 0);
  const all = total(allFileVersions(table)) + added;
  if (all <= MAX_STORED_FILES_BYTES) return [];
  return all - total([...unneeded]) <= MAX_STORED_FILES_BYTES ? [...unneeded] : null;
}

/** Returns why the files that a stack is deployed with are too large together, or null. */
function stackFault(contents: readonly StoredFileContent[], stack: string | null): string | null {
  const total = sizeOf(contents.map(({ bytes }) => bytes));
  if (stack === null || total <= MAX_STACK_FILES_TOTAL_BYTES) return null;
  return `the files of stack ${stack} have ${total} bytes in total, but the limit is ${MAX_STACK_FILES_TOTAL_BYTES}: put large ones into an image or a volume`;
}

function inMb(bytes: number): string {
  return `${Math.round(bytes / 1024 / 1024)} MB`;
}
