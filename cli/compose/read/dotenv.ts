/**
 * Reads files with variables, such as the `.env` beside a compose file, with the same syntax as Docker
 * Compose.
 */

import { noteUnset, problem, type Report } from '../report.ts';
import { type Filled, InterpolationError, interpolate, type Lookup } from './interpolate.ts';
import type { Position } from './position.ts';
import { interpolateAndNote, lookUpAndNote } from './variable-uses.ts';

/** Called for a name without `=` that has no value in the caller's environment. */
export type OnUnset = (name: string, at: Position) => void;

/** The service that reads an env file. The project's own `.env` has none. */
export interface EnvFileUser {
  key?: string;
  onUnset?: OnUnset | undefined;
}

interface Reader {
  text: string;
  at: number;
}

/** Matches the text at the reader's position, and moves the reader behind the match. */
const take = (reader: Reader, pattern: RegExp): RegExpExecArray | null => {
  pattern.lastIndex = reader.at;
  const match = pattern.exec(reader.text);
  if (match) reader.at = pattern.lastIndex;
  return match;
};

const BETWEEN = /(?:\s|#.*)*/y;
const KEY = /(?:export[^\S\n]+)?([^=:\n]*)([=:]?)[^\S\n]*/y;
const RULES = 'a KEY cannot contain spaces, and a multi-line value needs quotes';
const VALID_NAME = /^[\p{L}\p{N}_.[\]-]+$/u;
const QUOTED = /"(?:[^"\\]|\\[\s\S])*"|'(?:[^'\\]|\\[\s\S])*'/y;
const REST = /[^\n]*/y;

const ESCAPES = new Map([
  ['"', '"'],
  ['\\', '\\'],
  // The interpolation turns `$$` into a plain `$`.
  ['$', '$$'],
  ['a', '\x07'],
  ['b', '\b'],
  ['f', '\f'],
  ['n', '\n'],
  ['r', '\r'],
  ['t', '\t'],
  ['v', '\v'],
]);

/** Replaces escapes: `\0101` is `A`. Other backslashes stay, as in `C:\Data`. */
const withoutEscapes = (text: string): string =>
  text.replace(/\\(?:0(\d{0,3})|([\s\S]))/g, (all: string, digits: string | undefined, letter: string) => {
    if (digits === undefined) return ESCAPES.get(letter) ?? all;
    return /^[0-3][0-7]{2}$/.test(digits) ? String.fromCharCode(Number.parseInt(digits, 8)) : `\\${digits}`;
  });

/**
 * Reads a value. Quoted values may have several lines, and only single quotes keep `$`. Other values end with
 * the line or at ` #`.
 */
const readValue = (reader: Reader, fill: (text: string) => Filled): Filled => {
  const isQuoted = /["']/.test(reader.text[reader.at] ?? '');
  if (!isQuoted) {
    const [value = ''] = take(reader, REST)![0].split(' #', 1);
    return fill(value.trimEnd());
  }
  const quoted = take(reader, QUOTED);
  if (!quoted) throw new InterpolationError('the quote is never closed');
  // A file means the same with the line ends of Windows.
  const inside = quoted[0].slice(1, -1).replaceAll('\r\n', '\n');
  return quoted[0].startsWith("'")
    ? { text: inside.replaceAll("\\'", "'"), missing: [] }
    : fill(withoutEscapes(inside));
};

/** Returns a function that finds line and column of offsets, in rising order. */
const placeFinder = (text: string) => {
  let [line, start] = [1, 0];
  return (offset: number): { line: number; column: number } => {
    for (let end = text.indexOf('\n', start); end >= 0 && end < offset; end = text.indexOf('\n', start))
      [line, start] = [line + 1, end + 1];
    return { line, column: offset - start + 1 };
  };
};

/**
 * Reads all lines. A value may use those of earlier lines and of `outer`, the caller's environment, which
 * wins.
 */
export const parseDotenv = (
  file: string,
  text: string,
  outer: Lookup,
  report: Report,
  { key = '', onUnset }: EnvFileUser = {},
): Map<string, string> => {
  const values = new Map<string, string>();
  const lookup: Lookup = (name) => outer(name) ?? values.get(name);
  const reader: Reader = { text, at: 0 };
  const placeAt = placeFinder(text);
  for (take(reader, BETWEEN); reader.at < text.length; take(reader, BETWEEN)) {
    const start = reader.at;
    const at = () => ({ file, ...placeAt(start) });
    const [, written = '', sign] = take(reader, KEY)!;
    const name = written.trimEnd();
    if (!VALID_NAME.test(name)) {
      // The line may be a part of a private key, so no message repeats it.
      problem(report, at(), '', `expected KEY=VALUE; ${RULES}`);
      take(reader, REST);
      continue;
    }
    // A name alone means the caller's value.
    if (!sign) {
      const value = lookUpAndNote(name, outer, report, `${key}.${name}`);
      if (value !== undefined) values.set(name, value);
      else onUnset?.(name, at());
      continue;
    }
    try {
      // The caller's own value hides a line of the project's `.env`.
      const isHidden = key === '' && outer(name) !== undefined;
      const { text: value, missing } = readValue(reader, (written) =>
        isHidden
          ? interpolate(written, lookup)
          : interpolateAndNote(written, lookup, report, `${key}.${name}`),
      );
      values.set(name, value);
      for (const other of missing) noteUnset(report, at(), name, other);
    } catch (error) {
      if (!(error instanceof InterpolationError)) throw error;
      problem(report, at(), name, error.message);
      take(reader, REST);
    }
  }
  return values;
};

/**
 * Reads lines as `docker run --env-file` does: values are taken as written. A name alone means the caller's
 * value.
 */
export const parseRaw = (
  file: string,
  text: string,
  outer: Lookup,
  report: Report,
  { key = '', onUnset }: EnvFileUser = {},
): Map<string, string> => {
  const values = new Map<string, string>();
  for (const [index, written] of text.split(/\r?\n/).entries()) {
    const line = written.trimStart();
    if (line === '' || line.startsWith('#')) continue;
    const equals = line.indexOf('=');
    const name = equals < 0 ? line : line.slice(0, equals);
    const value = equals < 0 ? lookUpAndNote(name, outer, report, `${key}.${name}`) : line.slice(equals + 1);
    const at = { file, line: index + 1, column: written.length - line.length + 1 };
    if (name === '' || /\s/.test(name)) problem(report, at, '', 'expected KEY=VALUE, without spaces in KEY');
    else if (value !== undefined) values.set(name, value);
    else onUnset?.(name, at);
  }
  return values;
};
