/**
 * Lists, reads, writes and removes the objects of any type. Writes belong into a command, after
 * `beginCommandWrites`.
 */
import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { encode } from '../../base/wire/codec.ts';
import { sameValue } from '../../base/wire/same.ts';
import { ShapeError } from '../../base/wire/shape.ts';
import type { Row } from '../../rows/records/row.ts';
import { documentStorageFormat, fileStorageFormat } from './formats/file.ts';
import type { ObjectHeader, StorageFormat } from './formats/format.ts';
import { meshSettingStorageFormat } from './formats/label.ts';
import { networkStorageFormat } from './formats/network.ts';
import { objectStorageFormat } from './formats/object.ts';
import type { ObjectType } from './type.ts';

const OLDER = {
  file: fileStorageFormat,
  document: documentStorageFormat,
  network: networkStorageFormat,
  label: meshSettingStorageFormat,
};

const formatOf = ({ format }: ObjectType): StorageFormat => (format ? OLDER[format] : objectStorageFormat);

interface Stored<T> extends ObjectHeader {
  /** null: this host lacks the key or a row, or the content does not have the type's shape */
  value: T | null;
}

/** Returns the object in force for each name, also if this host cannot read it. */
export function loadObjects<T>(state: State, type: ObjectType<T>): Stored<T>[] {
  const found = new Map<string, Stored<T>>();
  for (const held of inOrder(type, formatOf(type).held(state, type))) {
    const first = found.get(held.name);
    if (first && first.value !== null) continue;
    const value = openObject(state, type, held);
    if (!first || value !== null) found.set(held.name, { ...held, value });
  }
  return [...found.values()];
}

/** Returns the content of the first object of this name that this host can read, or null. */
export function loadObject<T>(state: State, type: ObjectType<T>, name: string): T | null {
  for (const held of objectsNamed(state, type, name)) {
    const value = openObject(state, type, held);
    if (value !== null) return value;
  }
  return null;
}

/** Creates or changes an object, or refuses it and writes nothing. Equal content is not written again. */
export function saveObject<T>(state: State, type: ObjectType<T>, name: string, value: T): Failure | null {
  const fault = faultOf(state, type, name, value);
  if (fault !== null) return failure('BAD_REQUEST', fault);
  const namesakes = objectsNamed(state, type, name);
  const isSame = namesakes[0] && sameValue(openObject(state, type, namesakes[0]), type.shape(value, ''));
  if (!isSame || type.isAlwaysWritten) formatOf(type).write(state, type, name, value, namesakes);
  if (type.ends) deleteObject(state, type.ends, name);
  return null;
}

/** Removes all objects of this name. Returns false if there is none. */
export function deleteObject(state: State, type: ObjectType, name: string): boolean {
  const namesakes = objectsNamed(state, type, name);
  for (const held of namesakes) formatOf(type).end(state, held);
  return namesakes.length > 0;
}

/** Returns all objects of one name, beginning with the one in force. */
export const objectsNamed = (state: State, type: ObjectType, name: string): ObjectHeader[] =>
  inOrder(
    type,
    formatOf(type)
      .held(state, type)
      .filter((held) => held.name === name),
  );

/** Sorts objects by precedence. Ids are stamps of creation, and also break ties between equal stamps. */
const inOrder = ({ equalNames }: ObjectType, all: readonly ObjectHeader[]): ObjectHeader[] =>
  all.toSorted((a, b) =>
    equalNames === 'older' ? (a.id < b.id ? -1 : 1) : b.stamp - a.stamp || (a.id < b.id ? 1 : -1),
  );

/** Cache of the content that each host has read, since decrypting takes time. */
const opened = new WeakMap<State, WeakMap<Row, unknown>>();

/** Returns the content of one object. Members may write anything, so unreadable content is null. */
export function openObject<T>(state: State, type: ObjectType<T>, held: ObjectHeader): T | null {
  const known = opened.get(state) ?? new WeakMap<Row, unknown>();
  opened.set(state, known);
  if (known.has(held.row)) return known.get(held.row) as T;
  try {
    const content = formatOf(type).open(state, type, held);
    if (content === undefined) return null;
    const value = type.shape(content, '');
    known.set(held.row, value);
    return value;
  } catch {
    return null;
  }
}

/** Returns why `saveObject` would refuse an object, or null. */
function faultOf(state: State, type: ObjectType, name: string, value: unknown): string | null {
  const { type: word, names, most = Number.POSITIVE_INFINITY, mostBytes } = type;
  if (!names.pattern.test(name)) return `'${name}' is not a valid ${word} name: ${names.advice}`;
  try {
    type.shape(value, '');
  } catch (error) {
    if (error instanceof ShapeError) return `${word} ${name}: ${error.message}`;
    throw error;
  }
  const taken = new Set(
    formatOf(type)
      .held(state, type)
      .map((held) => held.name),
  );
  if (!taken.has(name) && taken.size >= most) return `a mesh can have at most ${most} ${word}s: remove some`;
  const { length } = type.format === 'file' ? Object(value).bytes : encode(value);
  if (mostBytes !== undefined && length > mostBytes)
    return `${word} ${name} has ${length} bytes, at most ${mostBytes} are allowed`;
  const misfit = formatOf(type).misfit(state, type, name, value);
  return misfit && `${word} ${name}: ${misfit}`;
}
