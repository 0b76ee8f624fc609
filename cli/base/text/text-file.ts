/** Reads text files, which must be in UTF-8. */

import { isUtf8 } from 'node:buffer';
import { closeSync, openSync, readSync } from 'node:fs';

export const STDIN = 0;

/**
 * Says in one clause, without the file's name, why a file is no readable text. Line 0 means the whole file.
 */
export class TextFileError extends Error {
  readonly line: number;
  readonly column: number;
  /** there is no file of this name */
  readonly isMissing: boolean;

  constructor(message: string, { line = 0, column = 0, isMissing = false } = {}) {
    super(message);
    this.line = line;
    this.column = column;
    this.isMissing = isMissing;
  }
}

/** Reads a file as text, without its byte order mark. Throws TextFileError. */
export const readTextFile = (path: string | typeof STDIN, mostBytes = Infinity): string => {
  const bytes = readFileBytes(path, mostBytes);
  if (bytes.length > mostBytes)
    throw new TextFileError(
      `larger than ${mostBytes / 1024 ** 2} MB; check that this is the right file, or split it`,
    );
  return decodeText(bytes);
};

/** Stops soon after `most` bytes, since a pipe or a device may have no end. */
export const readUpTo = (path: string | typeof STDIN, most: number): Buffer => {
  const descriptor = path === STDIN ? STDIN : openSync(path, 'r');
  try {
    const chunks: Buffer[] = [];
    const chunk = Buffer.allocUnsafe(64 * 1024);
    for (let size = 0, read = 1; read > 0 && size <= most; size += read) {
      read = readSync(descriptor, chunk);
      chunks.push(Buffer.from(chunk.subarray(0, read)));
    }
    return Buffer.concat(chunks);
  } finally {
    if (descriptor !== STDIN) closeSync(descriptor);
  }
};

/** Throws TextFileError. */
export const readFileBytes = (path: string | typeof STDIN, most = Infinity): Uint8Array => {
  try {
    return readUpTo(path, most);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    if (code === 'ENOENT') throw new TextFileError('there is no such file', { isMissing: true });
    if (code === 'EISDIR') throw new TextFileError('a folder, not a file', { isMissing: true });
    throw new TextFileError(`cannot be read: ${error instanceof Error ? error.message : String(error)}`);
  }
};

/** Decodes UTF-8. Throws TextFileError with the place of the first wrong byte. */
export const decodeText = (bytes: Uint8Array): string => {
  const text = new TextDecoder().decode(bytes);
  // UTF-16 without a byte order mark can be valid UTF-8, with a zero beside each letter.
  if (!isUtf8(bytes) || text.includes('\0')) {
    const before = text.slice(0, text.search(/[\0\uFFFD]/));
    throw new TextFileError('not UTF-8; save it as UTF-8', placeAfter(before));
  }
  // Such a file would be read as one long line.
  if (text.includes('\r') && !text.includes('\n'))
    throw new TextFileError('its lines end with CR alone; save it with LF or CRLF', { line: 1, column: 1 });
  return text;
};

/** Line and column of the text that follows `before`. */
export const placeAfter = (before: string): { line: number; column: number } => {
  const lines = before.split('\n');
  return { line: lines.length, column: lines.at(-1)!.length + 1 };
};
