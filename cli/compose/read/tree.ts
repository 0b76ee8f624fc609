/** Parses YAML into plain values with their positions. Aliases and merge keys are resolved here. */

import type { YAMLParseError } from 'yaml';
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  Scalar,
  type YAMLMap,
} from 'yaml';
import { placeAfter } from '../../base/text/text-file.ts';
import { problem, type Report } from '../report.ts';
import { type Parsed, parseYaml } from './document.ts';
import { countSize, MAX_LEVELS, refuseProject, TOO_DEEP } from './limits.ts';
import type { Position } from './position.ts';

export type Value = (MapValue | ListValue | ScalarValue) & {
  /** the file wants this value instead of that of earlier files (`!override`), or none at all (`!reset`) */
  tag?: 'reset' | 'override';
};

export interface MapValue {
  kind: 'map';
  at: Position;
  entries: Map<string, { keyAt: Position; value: Value }>;
  /** an anchor names this map, so other keys may use it */
  isAnchor?: true;
}

export interface ListValue {
  kind: 'list';
  at: Position;
  items: Value[];
}

/**
 * `text` is as written, with its variables. `quoted` means that it is text even if it looks like a number or
 * null.
 */
export interface ScalarValue {
  kind: 'scalar';
  at: Position;
  text: string;
  quoted: boolean;
  /** number of blanks before each line of a text below `|` */
  indent?: number;
}

/**
 * Returns the position in the file of one character of a text. It is exact in a block scalar (`|`), else the
 * position of the whole text.
 */
export const placeIn = ({ at, text, indent }: ScalarValue, index: number): Position => {
  if (indent === undefined) return at;
  const { line, column } = placeAfter(text.slice(0, index));
  return { ...at, line: at.line + line, column: column + indent };
};

const STANDARD_TAG = 'tag:yaml.org,2002:';

interface Build {
  file: string;
  source: string;
  lines: LineCounter;
  sources: Parsed['sources'];
  report: Report;
  /** nodes that are being built; an alias to one of them would never end */
  open: Set<Node>;
  /** size of this file with its aliases written out */
  size: Report['size'];
}

const positionAt = (build: Pick<Build, 'file' | 'lines'>, offset: number): Position => {
  const { line, col } = build.lines.linePos(offset);
  return { file: build.file, line: Math.max(1, line), column: Math.max(1, col) };
};

const positionOf = (build: Build, node: Node | null): Position => positionAt(build, node?.range?.[0] ?? 0);

const nothing = (at: Position): ScalarValue => ({ kind: 'scalar', at, text: '', quoted: false });

const buildScalar = (build: Build, node: Scalar, at: Position): ScalarValue => {
  const tag = node.tag?.replace(STANDARD_TAG, '') ?? '';
  if (!['', '!', 'str', 'int', 'float', 'bool', 'null', '!reset', '!override'].includes(tag)) {
    problem(build.report, at, '', 'this tag is not known here; remove it, or quote the value if it is text');
  }
  const text = node.value === null || node.value === undefined ? '' : String(node.value);
  const [start = 0, end = 0] = node.range ?? [];
  countSize(build.size, at, 0, end - start);
  const quoted = tag === 'str' || tag === '!' || (node.type !== undefined && node.type !== Scalar.PLAIN);
  if (node.type !== Scalar.BLOCK_LITERAL) return { kind: 'scalar', at, text, quoted };
  const [, blanks = ''] = /\n( *)[^\s]/.exec(build.source.slice(start, end)) ?? [];
  return { kind: 'scalar', at, text, quoted, indent: blanks.length };
};

const isMergeKey = (pair: Pair): boolean =>
  isScalar(pair.key) && pair.key.value === '<<' && pair.key.type === Scalar.PLAIN;

/**
 * Resolves `<<`, which takes a map or a list of maps. Keys of the map itself win, then those of earlier maps.
 */
const mergeInto = (build: Build, target: MapValue, node: Node | null): void => {
  const merged = buildValue(build, node);
  const maps = merged.kind === 'list' ? merged.items : [merged];
  for (const map of maps) {
    if (map.kind !== 'map') {
      problem(build.report, map.at, '<<', 'expected a map, or a list of maps, to merge');
      continue;
    }
    for (const [key, entry] of map.entries) if (!target.entries.has(key)) target.entries.set(key, entry);
  }
};

const asNode = (part: unknown): Node | null =>
  isScalar(part) || isMap(part) || isSeq(part) || isAlias(part) ? part : null;

const buildMap = (build: Build, node: YAMLMap, at: Position): MapValue => {
  const map: MapValue = { kind: 'map', at, entries: new Map() };
  if (node.anchor) map.isAnchor = true;
  countSize(build.size, at, node.items.length, 0);
  for (const pair of node.items) {
    if (isMergeKey(pair)) continue;
    const key = asNode(pair.key);
    const keyAt = positionOf(build, key);
    const value = asNode(pair.value);
    const name = isScalar(key) ? String(key.value ?? '') : '';
    countSize(build.size, keyAt, 0, name.length);
    if (!isScalar(key)) problem(build.report, keyAt, '', 'expected plain text as key');
    else map.entries.set(name, { keyAt, value: value ? buildValue(build, value) : nothing(keyAt) });
  }
  for (const pair of node.items) if (isMergeKey(pair)) mergeInto(build, map, asNode(pair.value));
  return map;
};

const buildPlain = (build: Build, node: Node | null): Value => {
  const at = positionOf(build, node);
  if (node === null) return nothing(at);
  if (isScalar(node)) return buildScalar(build, node, at);
  if (isAlias(node)) {
    const source = build.sources.get(node);
    if (source && !build.open.has(source)) return buildValue(build, source);
    problem(
      build.report,
      at,
      '',
      source
        ? 'this alias contains itself'
        : 'this alias does not refer to an anchor; quote it if it is text',
    );
    return nothing(at);
  }
  if (build.open.size >= MAX_LEVELS) refuseProject(at, TOO_DEEP);
  if (isSeq(node)) countSize(build.size, at, node.items.length, 0);
  build.open.add(node);
  let value: Value = nothing(at);
  if (isMap(node)) value = buildMap(build, node, at);
  else if (isSeq(node))
    value = { kind: 'list', at, items: node.items.map((item) => buildValue(build, asNode(item))) };
  build.open.delete(node);
  return value;
};

const buildValue = (build: Build, node: Node | null): Value => {
  const value = buildPlain(build, node);
  if (value.kind === 'map' && node && isAlias(node)) delete value.isAnchor;
  const tag = node && !isAlias(node) ? node.tag : undefined;
  return tag === '!reset' || tag === '!override'
    ? { ...value, tag: tag === '!reset' ? 'reset' : 'override' }
    : value;
};

/**
 * Parses one file. All scalars stay text (`failsafe`), because only the reader of a key knows whether `1.10`
 * is a number. After a syntax error there is no value, and the error is in `report`.
 */
export const parseTree = (file: string, text: string, report: Report): Value | undefined => {
  const lines = new LineCounter();
  const placeOf = (offset: number): Position => positionAt({ file, lines }, offset);
  const { contents, sources, errors } = parseYaml(text, lines, placeOf);
  // After a syntax error the parser only guesses the structure, so no other error counts. Duplicate keys are
  // all reported.
  const syntaxError = errors.find(({ code }) => code !== 'DUPLICATE_KEY');
  for (const error of syntaxError ? [syntaxError] : errors)
    problem(report, placeOf(error.pos[0]), '', yamlFault(error, text));
  if (errors.length > 0) return undefined;
  const size = { values: 0, characters: 0 };
  return buildValue({ file, source: text, lines, sources, report, open: new Set(), size }, contents);
};

/** Adds a part of a file to the size of the project, each time that the project uses it. */
export const countUse = (value: Value, report: Report): void => {
  if (value.kind === 'scalar') countSize(report.size, value.at, 0, value.text.length);
  else if (value.kind === 'list') {
    countSize(report.size, value.at, value.items.length, 0);
    for (const item of value.items) countUse(item, report);
  } else
    for (const [key, entry] of value.entries) {
      countSize(report.size, entry.keyAt, 1, key.length);
      countUse(entry.value, report);
    }
};

const SHOWN_LETTERS = 40;

/** The rest of the line from `offset` on. */
const textAt = (source: string, offset: number): string =>
  source
    .slice(offset, offset + 1_000)
    .split('\n', 1)[0]!
    .trim()
    .slice(0, SHOWN_LETTERS);

/** Leaves out what follows a name, since it may be a password: `DB_PASSWORD:…`. */
const withoutValue = (text: string): string => text.replace(/([:=]).+$/, '$1…');

/** The parser's message without the excerpt of the file. */
const firstLine = (message: string): string => message.split(/ at line \d+|\n/)[0]!;

/**
 * Unicode spaces that YAML does not treat as white space. They come from text that was copied from web pages.
 */
const OTHER_BLANK = /[\u00a0\u2000-\u200b\u202f\u3000]/;

/** Explains syntax errors of YAML to people who do not know the parser's words. */
const yamlFault = ({ code, pos, message }: YAMLParseError, source: string): string => {
  const line = textAt(source, pos[0]);
  const found = withoutValue(line);
  const blank = OTHER_BLANK.exec(line)?.index;
  if (blank !== undefined)
    return `'${withoutValue(line.slice(0, blank))}' is followed by a non-breaking or other Unicode space; replace it with a plain space`;
  switch (code) {
    case 'DUPLICATE_KEY':
      return `'${found.split(':')[0]}' is written twice here; keep one`;
    case 'MULTILINE_IMPLICIT_KEY':
      return `expected KEY: VALUE, found '${found}'; a colon or an indent is missing`;
    case 'TAB_AS_INDENT':
      return 'YAML allows no tabs here; indent with spaces';
    case 'BAD_INDENT':
      return `'${found}' is not indented like the lines around it`;
    default:
      return `not valid YAML: ${firstLine(message)}`;
  }
};
