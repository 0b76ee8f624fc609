/** Packs the files of a small folder into one byte string, and unpacks them. */
import { decode, encode } from '../../base/wire/codec.ts';
import {
  bytes,
  integer,
  list,
  object,
  optional,
  ShapeError,
  text,
  type Validator,
} from '../../base/wire/shape.ts';

/** Maximum number of files and folders in one packed folder. */
export const MAX_PACKED_FILES = 500;

const LAST_ID = 2 ** 32 - 2;

/** Paths come from other hosts, and the agent writes them as root: none may lead out of the folder. */
const below: Validator<string> = (value, path) => {
  const read = text(1_000)(value, path);
  const isSound = read.split('/').every((part) => part !== '' && part !== '.' && part !== '..');
  if (isSound && !read.includes('\0')) return read;
  throw new ShapeError(`${path}: expected a path below the folder`);
};

const file = object({
  path: below,
  mode: integer(0, 0o777),
  uid: optional(integer(0, LAST_ID)),
  gid: optional(integer(0, LAST_ID)),
  /** absent: it is a folder */
  content: optional(bytes(0, 2 ** 30)),
});
type PackedFile = ReturnType<typeof file>;

const files = list(file, MAX_PACKED_FILES);

/** Throws a ShapeError for a wrong path. The same files always give the same bytes. */
export const packFolder = (given: readonly unknown[]): Uint8Array =>
  encode(files([...given], 'folder').toSorted((a, b) => (a.path < b.path ? -1 : 1)));

/**
 * Unpacks a folder; each subfolder is listed before its content. Throws an Error if the bytes are not a
 * packed folder.
 */
export const unpackFolder = (packed: Uint8Array): PackedFile[] => files(decode(packed), 'folder');
