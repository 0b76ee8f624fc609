/**
 * Parses YAML in linear time. The parser's own search for anchors and duplicate keys takes quadratic time, so
 * it is done here.
 */

import {
  type Alias,
  Composer,
  CST,
  type Document,
  isAlias,
  isMap,
  isScalar,
  Lexer,
  type LineCounter,
  type Node,
  Parser,
  visit,
  YAMLParseError,
} from 'yaml';
import { placeAfter } from '../../base/text/text-file.ts';
import { MAX_LEVELS, MAX_VALUES, refuseProject, TOO_DEEP, TOO_MANY } from './limits.ts';
import type { Position } from './position.ts';

export interface Parsed {
  contents: Node | null;
  /** the node that each alias stands for */
  sources: Map<Alias, Node | undefined>;
  errors: YAMLParseError[];
}

type PlaceOf = (offset: number) => Position;

/** Each of these tokens stands for one key or list item. */
const OF_VALUE = new Set(['map-value-ind', 'seq-item-ind']);
const EMPTY = new Set(['space', 'newline', 'comment']);
/** These tokens are marks of the lexer, and no part of the text. */
const MARKS = new Set([CST.DOCUMENT, CST.FLOW_END, CST.SCALAR]);
/** No key or list item needs more tokens, with its anchors, tags and brackets. */
const TOKENS_OF_VALUE = 10;
/** Besides its maps and lists, the parser's stack has the document and one scalar. */
const OTHERS_IN_STACK = 2;

/**
 * Returns the offset at which the text has too many keys and list items. The lexer alone is many times faster
 * than the parser.
 */
function excessIn(text: string): number | undefined {
  let [values, commas, tokens, offset] = [0, 0, 0, 0];
  for (const source of new Lexer().lex(text)) {
    const type = CST.tokenType(source) ?? '';
    if (OF_VALUE.has(type)) values += 1;
    if (type === 'comma') commas += 1;
    if (!EMPTY.has(type)) tokens += 1;
    if (Math.max(values, commas, tokens / TOKENS_OF_VALUE) > MAX_VALUES) return offset;
    if (!MARKS.has(source)) offset += source.length;
  }
  return undefined;
}

/** Stops where the text is nested too deep. Otherwise the composer would overflow the stack. */
function* tokensOf(text: string, lines: LineCounter, placeOf: PlaceOf): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  for (const source of new Lexer().lex(text)) {
    yield* parser.next(source);
    if (parser.stack.length > MAX_LEVELS + OTHERS_IN_STACK) refuseProject(placeOf(parser.offset), TOO_DEEP);
  }
  yield* parser.end();
}

/**
 * Yields tokens up to the first that is an error. Each further one would cost an Error object that nobody
 * reads.
 */
function* untilError(tokens: Iterable<CST.Token>): Generator<CST.Token> {
  for (const token of tokens) {
    yield token;
    if (token.type === 'error') return;
  }
}

function examine(document: Document.Parsed): Parsed {
  const anchors = new Map<string, Node>();
  const sources: Parsed['sources'] = new Map();
  const errors = [...document.errors];
  visit(document, {
    Node(_, node) {
      if (isAlias(node)) sources.set(node, anchors.get(node.source));
      else if (node.anchor) anchors.set(node.anchor, node);
      if (!isMap(node)) return;
      const seen = new Set<unknown>();
      for (const key of node.items.map((pair) => pair.key).filter(isScalar)) {
        const [at = 0] = key.range ?? [];
        if (seen.has(key.value)) errors.push(new YAMLParseError([at, at + 1], 'DUPLICATE_KEY', ''));
        seen.add(key.value);
      }
    },
  });
  return { contents: document.contents, sources, errors };
}

const SECOND_DOCUMENT =
  "a second YAML document starts here: remove the '---', or move the rest to another file and pass it with -f";

/**
 * Parses the one document of the text. All scalars stay text. Throws ComposeError beyond a limit, and for a
 * second document.
 */
export function parseYaml(text: string, lines: LineCounter, placeOf: PlaceOf): Parsed {
  const excess = excessIn(text);
  if (excess !== undefined)
    refuseProject({ ...placeOf(0), ...placeAfter(text.slice(0, excess)) }, `${TOO_MANY}; split the stack`);
  const tokens = [...untilError(tokensOf(text, lines, placeOf))];
  const composer = new Composer({ schema: 'failsafe', logLevel: 'silent', uniqueKeys: false });
  const [document] = composer.compose(tokens, true, text.length);
  const parsed = examine(document!);
  const [, ...others] = tokens.filter((token) => token.type === 'document');
  const second = others.find(({ value }) => value !== undefined);
  if (second && parsed.errors.length === 0) refuseProject(placeOf(second.offset), SECOND_DOCUMENT);
  return parsed;
}
