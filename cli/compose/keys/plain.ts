/** Reads scalar values of options that are passed on to the engine. */
import { parseNanos } from '../../base/text/duration.ts';
import { parseBytes } from '../read/amount.ts';
import type { Value } from '../read/tree.ts';
import { readFlag, readLabels, readOptional, readParsed, type Scope } from '../read/values.ts';

export const readStringMap = (value: Value, scope: Scope): object | undefined => {
  const pairs = readLabels(value, scope);
  return pairs && Object.fromEntries(pairs);
};

/** Reads a flag and drops `false`, which is the engine's default. */
export const readTrue = (value: Value, scope: Scope): true | undefined =>
  readFlag(value, scope) ? true : undefined;

/** Reads microseconds: a plain number of them, or a duration. */
export const readMicros = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'microseconds, or a duration such as 10ms', (text) => {
    if (/^(-1|\d{1,15})$/.test(text)) return Number(text);
    const nanos = parseNanos(text);
    return nanos === undefined ? undefined : Math.round(nanos / 1_000);
  });

export const readCores = (value: Value, scope: Scope): string | undefined =>
  readParsed(value, scope, "core numbers, such as '0-3' or '0,2'", (text) =>
    /^\d+(-\d+)?(,\d+(-\d+)?)*$/.test(text) ? text : undefined,
  );

export const readMacAddress = (value: Value, scope: Scope): string | undefined =>
  readParsed(value, scope, 'an address such as 02:42:ac:11:00:02', (text) =>
    /^[\da-f]{2}([:-][\da-f]{2}){5}$/i.test(text) ? text : undefined,
  );

/** Memory and swap together; -1 allows any amount of swap. */
export const readSwap = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'an amount of memory, or -1 for no limit', (text) =>
    text === '-1' ? -1 : parseBytes(text),
  );

export const readOomScore = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'a number from -1000 to 1000', (text) =>
    /^-?\d{1,4}$/.test(text) && Math.abs(Number(text)) <= 1_000 ? Number(text) : undefined,
  );

export const readPlatform = (value: Value, scope: Scope): string | undefined =>
  readOptional(value, scope, 'a platform such as linux/arm64', (text) =>
    /^[\w.-]+(\/[\w.-]+){0,2}$/.test(text) ? text : undefined,
  );
