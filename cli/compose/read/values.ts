/**
 * Functions that read single values. Each returns the typed value, or reports what was expected and returns
 * undefined.
 */

import { didYouMean } from '../../../protocol/base/text/nearest.ts';
import { parseNanos } from '../../base/text/duration.ts';
import { note, noteUnset, problem, type Report, unsupported } from '../report.ts';
import { parseBytes, parseNanoCpus } from './amount.ts';
import { InterpolationError, type Lookup } from './interpolate.ts';
import { type MapValue, placeIn, type ScalarValue, type Value } from './tree.ts';
import { interpolateAndNote } from './variable-uses.ts';
import { splitWords, WordsError } from './words.ts';

export interface Scope {
  report: Report;
  lookup: Lookup;
  /** `services.web.ports[0]` */
  key: string;
  /** folder where relative paths of this file begin */
  folder: string;
  /** the level where each key of a service belongs */
  places: ReadonlyMap<string, string>;
}

export const within = (scope: Scope, part: string | number): Scope => {
  const key =
    typeof part === 'number' ? `${scope.key}[${part}]` : scope.key === '' ? part : `${scope.key}.${part}`;
  return { ...scope, key };
};

/** The scope of a service, network or other definition that the file has under this name. */
export const withDefinition = (scope: Scope, name: string): Scope => {
  const inner = within(scope, name);
  scope.report.definitions.add(inner.key);
  return inner;
};

export const reject = (value: Value, scope: Scope, message: string): undefined => {
  problem(scope.report, value.at, scope.key, message);
};

/** Like `reject`, for values that Compose allows and shoal does not support. */
export const rejectUnsupported = (value: Value, scope: Scope, message: string): undefined => {
  unsupported(scope.report, value.at, scope.key, message);
};

const KIND_TEXT = { map: 'a map', list: 'a list' } as const;

const describe = (value: Value): string => {
  if (value.kind !== 'scalar') return KIND_TEXT[value.kind];
  return isNull(value) ? 'nothing' : `'${value.text}'`;
};

export const expected = (value: Value, scope: Scope, what: string): undefined =>
  reject(value, scope, `expected ${what}, found ${describe(value)}`);

export const isNull = (value: Value): boolean =>
  value.kind === 'scalar' && !value.quoted && /^(|~|null|Null|NULL)$/.test(value.text);

const isFlagText = (text: string): boolean => /^(true|True|TRUE|false|False|FALSE)$/.test(text);

/** Docker's text for an unquoted flag, number or time; undefined for plain text. */
const typedText = (plain: string): string | undefined =>
  isFlagText(plain) ? plain.toLowerCase() : (numberText(plain) ?? timeText(plain));

/** Fills in the variables of a text, with a note for each missing one. Undefined if the syntax is wrong. */
const fill = (value: ScalarValue, scope: Scope): string | undefined => {
  try {
    const { text, missing } = interpolateAndNote(value.text, scope.lookup, scope.report, scope.key);
    for (const name of missing) noteUnset(scope.report, value.at, scope.key, name);
    return text;
  } catch (error) {
    if (!(error instanceof InterpolationError)) throw error;
    problem(scope.report, placeIn(value, error.index), scope.key, error.message);
    return undefined;
  }
};

/** Reads text. An unquoted number, true or null is no text in YAML and must be quoted. */
export const readText = (value: Value, scope: Scope): string | undefined => {
  if (value.kind !== 'scalar' || isNull(value)) return expected(value, scope, 'text');
  if (!value.quoted && typedText(value.text) !== undefined)
    return reject(value, scope, `expected text, found ${value.text}; write "${value.text}"`);
  return fill(value, scope);
};

/** Reads text, a number or a flag, where the difference does not matter. */
const readAnyText = (value: Value, scope: Scope, what: string): string | undefined =>
  value.kind !== 'scalar' || isNull(value) ? expected(value, scope, what) : fill(value, scope);

/**
 * Reads text that `parse` understands. Numbers need no quotes. `words`: values that a wrong text may have
 * meant.
 */
export const readParsed = <T>(
  value: Value,
  scope: Scope,
  what: string,
  parse: (text: string) => T | undefined,
  words: readonly string[] = [],
): T | undefined => {
  const text = readAnyText(value, scope, what);
  if (text === undefined) return undefined;
  const parsed = parse(text);
  if (parsed !== undefined) return parsed;
  return reject(value, scope, `expected ${what}, found '${text}'${didYouMean(text, words)}`);
};

/** Like `readParsed`, but an empty text is the same as no key: variables often have an empty default. */
export const readOptional = <T>(
  value: Value,
  scope: Scope,
  what: string,
  parse: (text: string) => T | undefined,
  words: readonly string[] = [],
): T | undefined => {
  const parsed = readParsed<T | ''>(value, scope, what, (text) => (text === '' ? '' : parse(text)), words);
  return parsed === '' ? undefined : parsed;
};

/** Reads an unquoted number like YAML, `0x50` as 80. The value of a variable is always text. */
export const asNumber = (value: Value, text: string): string =>
  value.kind === 'scalar' && !value.quoted && text === value.text ? (numberText(text) ?? text) : text;

export const readInteger = (
  value: Value,
  scope: Scope,
  min: number,
  max: number,
  what: string,
): number | undefined =>
  readParsed(value, scope, what, (text) => {
    const digits = asNumber(value, text);
    const number = /^\d{1,15}$/.test(digits) ? Number(digits) : -1;
    return number >= min && number <= max ? number : undefined;
  });

export const readCount = (value: Value, scope: Scope): number | undefined =>
  readInteger(value, scope, 0, Number.MAX_SAFE_INTEGER, 'a whole number, 0 or more');

export const readFlag = (value: Value, scope: Scope): boolean | undefined =>
  readParsed(value, scope, 'true or false', (text) =>
    isFlagText(text) ? text.toLowerCase() === 'true' : undefined,
  );

export const readNanos = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'a duration with its unit, such as 10s or 1m30s', parseNanos);

export const readBytes = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'an amount of memory, such as 64m or 1.5g', parseBytes);

export const readNanoCpus = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, "a number of cores, such as '0.5'", parseNanoCpus);

export const readChoice = <T extends string>(
  value: Value,
  scope: Scope,
  choices: readonly T[],
): T | undefined =>
  readParsed(
    value,
    scope,
    `one of ${choices.join(', ')}`,
    (text) => choices.find((choice) => choice === text),
    choices,
  );

/** Reads every item with `read`. Wrong items are reported and left out. */
export const readList = <T>(
  value: Value,
  scope: Scope,
  what: string,
  read: (item: Value, scope: Scope) => T | undefined,
): T[] | undefined => {
  if (value.kind !== 'list') return expected(value, scope, `a list of ${what}`);
  const items = value.items.map((item, index) => read(item, within(scope, index)));
  return items.filter((item) => item !== undefined);
};

/**
 * Reads a command: a list of words, or a text that is split like in a shell. Null means the command of the
 * image.
 */
export const readWords = (value: Value, scope: Scope): string[] | undefined => {
  if (isNull(value)) return undefined;
  if (value.kind === 'list') return readList(value, scope, 'texts', readText);
  if (value.kind === 'map') return expected(value, scope, 'a string or a list of strings');
  const text = readText(value, scope);
  if (text === undefined) return undefined;
  try {
    return splitWords(text);
  } catch (error) {
    if (!(error instanceof WordsError)) throw error;
    return reject(value, scope, error.message);
  }
};

const pairOf = (item: Value, scope: Scope): { name: string; text: string | null } | undefined => {
  const text = readText(item, scope);
  if (text === undefined) return undefined;
  const equals = text.indexOf('=');
  const name = equals < 0 ? text : text.slice(0, equals);
  if (name === '') return reject(item, scope, 'expected KEY=VALUE, found nothing before the =');
  return { name, text: equals < 0 ? null : text.slice(equals + 1) };
};

/** Docker's text for an unquoted number or time. If it differs from what was written, there is a note. */
const mappedText = (value: Value, scope: Scope): string | null | undefined => {
  if (isNull(value)) return null;
  const text = readAnyText(value, scope, 'text, a number, true, false or an empty value');
  if (text === undefined || value.kind !== 'scalar' || value.quoted || text !== value.text) return text;
  const typed = typedText(text) ?? text;
  if (typed !== text)
    note(
      scope.report,
      'yaml-type',
      value.at,
      scope.key,
      `YAML reads ${text} as ${typed}; quote it to keep it as written`,
    );
  return typed;
};

const readMapping = (map: MapValue, scope: Scope): Map<string, string | null> => {
  const pairs = new Map<string, string | null>();
  for (const [name, { keyAt, value }] of map.entries) {
    if (name === '') problem(scope.report, keyAt, scope.key, 'expected a name before the colon');
    const text = mappedText(value, within(scope, name));
    if (text !== undefined) pairs.set(name, text);
  }
  return pairs;
};

/** Reads a map or a list of KEY=VALUE. Keys without a value get null. */
export const readPairs = (value: Value, scope: Scope): Map<string, string | null> | undefined => {
  if (isNull(value)) return new Map();
  if (value.kind === 'map') return readMapping(value, scope);
  if (value.kind === 'scalar') return expected(value, scope, 'a map, or a list of KEY=VALUE');
  const pairs = readList(value, scope, 'KEY=VALUE', pairOf) ?? [];
  return new Map(pairs.map(({ name, text }) => [name, text]));
};

export const readLabels = (value: Value, scope: Scope): Map<string, string> | undefined => {
  const pairs = readPairs(value, scope);
  return pairs && new Map([...pairs].map(([name, text]) => [name, text ?? '']));
};

/**
 * True for a map. An empty value (`deploy:` alone) gives false, and any other value also reports a mistake.
 */
export const isMap = (value: Value, scope: Scope, what: string): value is Extract<Value, { kind: 'map' }> => {
  if (value.kind !== 'map' && !isNull(value)) expected(value, scope, what);
  return value.kind === 'map';
};

const FLOAT = /^[-+]?(\.\d+|\d+(\.\d*)?)([eE][-+]?\d+)?$/;
const INTEGER = /^([-+]?)(0[xX][\da-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|0|[1-9]\d*)$/;

/** The shortest form. It has an exponent below 10^-4 and from 10^6 on: Go's `%v` of a float64. */
const floatText = (value: number): string => {
  const [mantissa = '', exponentText = '0'] = value.toExponential().split('e');
  const exponent = Number(exponentText);
  if (exponent >= -4 && exponent < 6) return value.toString();
  const digits = Math.abs(exponent).toString().padStart(2, '0');
  return `${mantissa}e${exponent < 0 ? '-' : '+'}${digits}`;
};

/** Undefined for numbers beyond 64 bits. Docker reads decimal ones as floats and keeps others as text. */
const integerText = (text: string): string | undefined => {
  const [, sign, digits = ''] = INTEGER.exec(text) ?? [];
  if (digits === '') return undefined;
  const size = BigInt(digits.replace(/^0(?=\d)/, '0o'));
  const value = sign === '-' ? -size : size;
  return BigInt.asIntN(64, value) === value || BigInt.asUintN(64, value) === value
    ? String(value)
    : undefined;
};

/**
 * Returns Docker's text for an unquoted number (`1.10` -> `1.1`, `0755` -> `493`), or undefined if YAML sees
 * no number. Infinite numbers stay text: `12e4567` may be a commit.
 */
export const numberText = (plain: string): string | undefined => {
  const text = /^[-+\d]/.test(plain) ? plain.replaceAll('_', '') : plain;
  const integer = integerText(text);
  if (integer !== undefined || !FLOAT.test(text)) return integer;
  return Number.isFinite(Number(text)) ? floatText(Number(text)) : undefined;
};

const TIME = /^(\d{4})-(\d\d?)-(\d\d?)(?:([Tt ])(\d\d?):(\d\d?):(\d\d?)(?:\.(\d{1,9}))?(Z|[-+]\d\d:\d\d)?)?$/;

const two = (digits = '0'): string => digits.padStart(2, '0');

/**
 * Converts plain YAML dates and times into text exactly like Docker. Returns `2026-12-21 00:00:00 +0000 UTC`
 * for `2026-12-21`. Undefined if YAML sees no time.
 */
export const timeText = (plain: string): string | undefined => {
  const match = TIME.exec(plain);
  if (!match) return undefined;
  const [, year, month, day, separator, hours, minutes, seconds, fraction = '', zone] = match;
  // After a T the time zone is required; after a blank it is not.
  if (separator !== undefined && (separator === ' ') === (zone !== undefined)) return undefined;
  const date = `${year}-${two(month)}-${two(day)}`;
  const clock = `${two(hours)}:${two(minutes)}:${two(seconds)}`;
  const parsed = Date.parse(`${date}T${clock}Z`);
  const isReal = !Number.isNaN(parsed) && new Date(parsed).toISOString().startsWith(`${date}T${clock}`);
  if (!isReal) return undefined;
  const digits = fraction.replace(/0+$/, '');
  const offset = zone === undefined || /^Z|00:00$/.test(zone) ? '+0000 UTC' : zone.replace(':', '');
  return `${date} ${clock}${digits && `.${digits}`} ${offset.includes('UTC') ? offset : `${offset} ${offset}`}`;
};
