/**
 * Reads the text files that belong to a project. Faults become problems, with the name that the user gave the
 * file.
 */

import { statSync } from 'node:fs';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { readTextFile, STDIN, TextFileError } from '../../base/text/text-file.ts';
import { problem, type Report } from '../report.ts';
import { parseDotenv } from './dotenv.ts';
import type { Lookup } from './interpolate.ts';
import { countSize, MAX_FILE_BYTES } from './limits.ts';
import type { Position } from './position.ts';
import { parseTree, type Value } from './tree.ts';

export interface Source {
  path: string | typeof STDIN;
  /** for messages */
  name: string;
  /** the key that names this file, if another file does */
  from?: { at: Position; key: string };
  /** the texts that were read before, by path; a pipe gives its text only once */
  texts?: Map<Source['path'], string> | undefined;
}

export const isPipe = (path: Source['path']): boolean =>
  path === STDIN || path === '/dev/stdin' || tryOr(false, () => statSync(path).isFIFO());

/** Reads a file. If that fails, the result is undefined, with a problem unless the file is optional. */
const readSource = (source: Source, report: Report, isOptional = false): string | undefined => {
  const { path, name, from, texts } = source;
  try {
    if (report.refusesPipes && isPipe(path)) throw new TextFileError('a pipe, not a file');
    const text = texts?.get(path) ?? readTextFile(path, MAX_FILE_BYTES);
    texts?.set(path, text);
    return text;
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    const { line, column, message, isMissing } = error;
    if (isMissing && isOptional) return undefined;
    if (from && line === 0) problem(report, from.at, from.key, `${name}: ${message}`);
    else problem(report, { file: name, line, column }, '', message);
    return undefined;
  }
};

/** Each file is parsed once for a project, however many services extend it. */
const TREES = new WeakMap<Report, Map<Source['path'], Value>>();

/** Undefined if the file cannot be read or is no YAML. */
export const readTree = (source: Source, report: Report): Value | undefined => {
  const trees = TREES.get(report) ?? new Map<Source['path'], Value>();
  if (trees.has(source.path)) return trees.get(source.path);
  const text = readSource(source, report);
  if (text === undefined) return undefined;
  countSize(report.size, { file: source.name, line: 0, column: 0 }, 0, text.length);
  const tree = parseTree(source.name, text, report);
  if (tree) TREES.set(report, trees.set(source.path, tree));
  return tree;
};

/** Finds variables in `outer` first, then in the files, where later ones win. */
export const lookupWithFiles = (
  outer: Lookup,
  sources: readonly Source[],
  report: Report,
  isOptional: boolean,
): Lookup => {
  const values = new Map<string, string>();
  for (const source of sources) {
    const text = readSource(source, report, isOptional);
    if (text === undefined) continue;
    countSize(report.size, { file: source.name, line: 0, column: 0 }, 0, text.length);
    const known: Lookup = (name) => outer(name) ?? values.get(name);
    for (const [name, value] of parseDotenv(source.name, text, known, report)) values.set(name, value);
  }
  return (name) => outer(name) ?? values.get(name);
};
