/**
 * Reads text files in UTF-8 and UTF-16 (as PowerShell writes it). Other encodings are refused, never guessed.
 */

import { isUtf8 } from 'node:buffer';
import { closeSync, openSync, readSync } from 'node:fs';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';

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
  const bytes = readBytes(path, mostBytes);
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

const readBytes = (path: string | typeof STDIN, most: number): Uint8Array => {
  try {
    return readUpTo(path, most);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    if (code === 'ENOENT') throw new TextFileError('there is no such file', { isMissing: true });
    if (code === 'EISDIR') throw new TextFileError('a folder, not a file', { isMissing: true });
    throw new TextFileError(`cannot be read: ${error instanceof Error ? error.message : String(error)}`);
  }
};

/** Decodes UTF-8 or UTF-16. Throws TextFileError with the place of the first wrong byte. */
export const decodeText = (bytes: Uint8Array): string => {
  const encoding = markedEncoding(bytes);
  const text = strictly(encoding, bytes);
  const zero = text?.indexOf('\0') ?? -1;
  if (text !== undefined && zero < 0) return withLines(text);
  if (encoding !== 'utf-8') throw new TextFileError(`neither UTF-8 nor complete UTF-16; ${SAVE}`);
  if (text === undefined) throw foreignBytes(bytes);
  const message = `it has a zero byte, probably because PowerShell's >> has added UTF-16 to UTF-8; ${SAVE}`;
  throw new TextFileError(message, placeAfter(text.slice(0, zero)));
};

/** Accepts a lone carriage return as the end of a line, as old Mac programs write it. */
const withLines = (text: string): string => (text.includes('\n') ? text : text.replaceAll('\r', '\n'));

const SAVE = 'save it as UTF-8';

/**
 * Warns of characters that another program has lost by reading the text in a wrong encoding; undefined if
 * there are none.
 */
export const lostCharsWarning = (text: string): string | undefined =>
  text.includes('\uFFFD') ? 'characters were lost here and replaced by \uFFFD; write them again' : undefined;

/**
 * Recognises UTF-16 by its byte order mark, or by the zero byte beside the first character, which is ASCII in
 * every file we read.
 */
const markedEncoding = ([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' => {
  if ((first === 0xff && second === 0xfe) || (first && second === 0)) return 'utf-16le';
  return (first === 0xfe && second === 0xff) || (first === 0 && second) ? 'utf-16be' : 'utf-8';
};

const strictly = (encoding: string, bytes: Uint8Array): string | undefined =>
  tryOr(undefined, () => new TextDecoder(encoding, { fatal: true }).decode(bytes));

const foreignBytes = (bytes: Uint8Array): TextFileError => {
  const length = readableLength(bytes);
  const encoding = likelyEncoding(bytes);
  const message = encoding
    ? `not UTF-8 but probably ${encoding}; ${SAVE}, for example with iconv -f ${encoding} -t UTF-8`
    : `not UTF-8; ${SAVE}`;
  return new TextFileError(
    message,
    placeAfter(new TextDecoder().decode(bytes.subarray(0, length), { stream: true })),
  );
};

/** Number of bytes from the start that are valid UTF-8. */
const readableLength = (bytes: Uint8Array): number => {
  let [good, bad] = [0, bytes.length];
  while (bad - good > 1) {
    const middle = (good + bad) >> 1;
    if (isStart(bytes.subarray(0, middle))) good = middle;
    else bad = middle;
  }
  return good;
};

/** True if `bytes` are the start of valid UTF-8; the last character may be cut off. */
const isStart = (bytes: Uint8Array): boolean => {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes, { stream: true });
    return true;
  } catch {
    return false;
  }
};

/** Line and column of the text that follows `before`. */
export const placeAfter = (before: string): { line: number; column: number } => {
  const lines = before.split('\n');
  return { line: lines.length, column: lines.at(-1)!.length + 1 };
};

/** Names as iconv knows them. */
type CodePage = 'WINDOWS-1252' | 'CP850' | 'WINDOWS-1251' | 'SHIFT_JIS' | 'EUC-KR' | 'GBK';

/**
 * Bytes that are letters in DOS code pages. In Windows code pages they are punctuation, which never stands
 * inside a word.
 */
const DOS_LETTER = /\x81|[A-Za-z]([\x82\x84\x8a]|[\x85\x87\x88\x8b\x8c\x93\x94][a-z])/;

/** Patterns of whole words as the right code page shows them. A single letter would prove nothing. */
const SCRIPTS: readonly [page: CodePage, decoder: string, words: RegExp][] = [
  ['WINDOWS-1251', 'windows-1251', /^(\p{Lu}?\p{Ll}{3,}|\p{Lu}{4,}|\p{L}{1,3})$/u],
  ['SHIFT_JIS', 'shift_jis', /^[\u3001-\u30ff\p{Script=Han}]{2,}$/u],
  ['EUC-KR', 'euc-kr', /^\p{Script=Hangul}{2,}$/u],
  ['GBK', 'gbk', /^[\u3001-\u301f\uff01-\uff5e\p{Script=Han}]{2,}$/u],
];

const wordsIn = (text: string): string[] => text.match(/[^\0-\x7f]+/g) ?? [];

/** Keeps only lines that are not UTF-8. Correct lines would hide the encoding of a single wrong character. */
const strangeLines = (bytes: Uint8Array): Buffer => {
  const lines = Buffer.from(bytes).toString('latin1').split('\n');
  return Buffer.from(lines.filter((line) => !isUtf8(Buffer.from(line, 'latin1'))).join('\n'), 'latin1');
};

/**
 * Guesses the code page of a text that is not UTF-8. Only error messages use the guess, never the reader.
 * Returns the probable code page, or undefined for other scripts.
 */
const likelyEncoding = (bytes: Uint8Array): CodePage | undefined => {
  const strange = strangeLines(bytes);
  const single = strange.toString('latin1');
  const isForeign = wordsIn(single).some((word) => word.length > 3);
  const found = SCRIPTS.find(([page, decoder, words]) => {
    if (page === 'WINDOWS-1251' && !isForeign) return false;
    return wordsIn(new TextDecoder(decoder).decode(strange)).every((word) => words.test(word));
  });
  if (found || isForeign) return found?.[0];
  return DOS_LETTER.test(single) ? 'CP850' : 'WINDOWS-1252';
};
