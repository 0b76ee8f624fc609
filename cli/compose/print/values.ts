/**
 * Builds, interpolates and prints the YAML values of a merged file. Their strings are escaped as in a compose
 * file, with `$$` for `$`.
 */
import { Document, Pair, Scalar, YAMLMap, YAMLSeq } from 'yaml';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { interpolate, type Lookup } from '../read/interpolate.ts';
import type { MapValue, Value } from '../read/tree.ts';
import { isNull } from '../read/values.ts';

const at = { file: '', line: 0, column: 0 };

const escaped = (text: string): string => text.replaceAll('$', '$$$$');

export const textOf = (text: string): Value => ({ kind: 'scalar', at, text: escaped(text), quoted: true });
/** A flag, a number, or `null`. */
export const plainOf = (text: string): Value => ({ kind: 'scalar', at, text, quoted: false });
export const listOf = (items: Value[]): Value => ({ kind: 'list', at, items });

/** Leaves out the keys without a value. */
export const mapOf = (pairs: Iterable<readonly [string, Value | undefined]>): MapValue => ({
  kind: 'map',
  at,
  entries: new Map(
    [...pairs].flatMap(([key, value]) => (value ? [[key, { keyAt: at, value }] as const] : [])),
  ),
});

export const pairsOf = (value: Value | undefined): Map<string, Value> =>
  new Map(value?.kind === 'map' ? [...value.entries].map(([key, entry]) => [key, entry.value]) : []);

/** Returns a map with some keys changed; undefined removes one. */
export const withKeys = (value: Value | undefined, news: Record<string, Value | undefined>): MapValue =>
  mapOf(new Map([...pairsOf(value), ...Object.entries(news)]));

/** Fills in the variables. Each value keeps its position, since the drafts find it by that. */
export function withVariables(value: Value, lookup: Lookup): Value {
  if (value.kind === 'list')
    return { ...value, items: value.items.map((item) => withVariables(item, lookup)) };
  if (value.kind === 'map')
    return {
      ...mapOf([...pairsOf(value)].map(([key, one]) => [key, withVariables(one, lookup)])),
      at: value.at,
    };
  // Keep a text that cannot be interpolated. It is unused, or the deploy would have failed.
  const text = escaped(tryOr(value.text, () => interpolate(value.text, lookup).text));
  return { ...value, text, quoted: value.quoted || text !== value.text };
}

/** Matches strings that no YAML parser reads as a number, a time, a boolean or null. */
const NEEDS_NO_QUOTES = /^(?!(?:true|false|null|yes|no|on|off|[yn])$)[a-z/][\w./:@=-]*$/i;

function nodeOf(value: Value): Scalar | YAMLMap | YAMLSeq {
  if (value.kind === 'list') return Object.assign(new YAMLSeq(), { items: value.items.map(nodeOf) });
  if (value.kind === 'map') {
    const items = [...pairsOf(value)].map(([key, one]) => new Pair(new Scalar(key), nodeOf(one)));
    return Object.assign(new YAMLMap(), { items });
  }
  const { text, quoted } = value;
  const ofText = text.includes('\n') ? Scalar.BLOCK_LITERAL : Scalar.QUOTE_DOUBLE;
  const type = quoted && !NEEDS_NO_QUOTES.test(text) ? ofText : Scalar.PLAIN;
  return Object.assign(new Scalar(isNull(value) ? 'null' : text), { type });
}

export const yamlOf = (value: Value): string =>
  Object.assign(new Document(undefined, { schema: 'failsafe' }), { contents: nodeOf(value) }).toString({
    lineWidth: 0,
  });
