/** Texts for people: colours, trees, units, and the line that says how fresh an answer is. */

import { styleText } from 'node:util';
import type { AnswerFreshness } from '../../../protocol/base/contract/api.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import { escaped, escapedInColour } from './harmless.ts';

export interface Style {
  /** width of the terminal; undefined if lines may have any length */
  columns?: number | undefined;
  /** makes a text with the colours of this style safe to print */
  safe(text: string): string;
  dim(text: string): string;
  bold(text: string): string;
  good(text: string): string;
  bad(text: string): string;
  /** one of several colours, always the same for one name */
  tint(text: string, name: string): string;
}

const plain = (text: string): string => text;
const PLAIN: Style = { safe: escaped, dim: plain, bold: plain, good: plain, bad: plain, tint: plain };

const paint =
  (format: Parameters<typeof styleText>[0]) =>
  (text: string): string =>
    styleText(format, text, { validateStream: false });

const TINTS = (['cyan', 'yellow', 'magenta', 'blue', 'green'] as const).map((colour) => paint(colour));

const tint = (text: string, name: string): string => {
  const sum = [...name].reduce((hash, letter) => (hash * 31 + letter.charCodeAt(0)) % 65_521, 7);
  return TINTS[sum % TINTS.length]!(text);
};

const COLOURED: Style = {
  safe: escapedInColour,
  dim: paint('dim'),
  bold: paint('bold'),
  good: paint('green'),
  bad: paint('red'),
  tint,
};

/** Style of a stream: colours and wrapped lines on a terminal only, and no colours with NO_COLOR. */
export const createStyle = (
  { isTTY, columns }: { isTTY?: boolean; columns?: number },
  env: Readonly<Record<string, string | undefined>>,
): Style => {
  if (!isTTY) return PLAIN;
  return { ...(env.NO_COLOR || env.TERM === 'dumb' ? PLAIN : COLOURED), columns: columns || undefined };
};

/**
 * Replaces control characters by spaces. Otherwise foreign texts (messages, names) could control the
 * terminal.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is taken out
export const oneLine = (text: string): string => text.replace(/[\x00-\x1f\x7f-\x9f]+/g, ' ').trim();

const isComposite = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** Formats any object as indented `key: value` lines. */
export const tree = (value: object, indent = ''): string =>
  Object.entries(value)
    .filter(([, child]) => child !== undefined)
    .map(([key, child]) => {
      const name = Array.isArray(value) ? '-' : `${oneLine(key)}:`;
      if (!isComposite(child)) return `${indent}${name} ${child === null ? '-' : oneLine(String(child))}`;
      if (Object.keys(child).length === 0) return `${indent}${name} -`;
      const below = tree(child, `${indent}  `);
      // A list item starts on the line of its dash.
      return `${indent}${name}${name === '-' ? ` ${below.trimStart()}` : `\n${below}`}`;
    })
    .join('\n');

/** Time since an ISO date, by this machine's clock. */
export const since = (date: string | null, now = Date.now()): string => {
  const then = date === null ? Number.NaN : Date.parse(date);
  return Number.isNaN(then) ? '-' : durationText(now - then);
};

export const wholePercent = (value: number): string => `${(value / 10).toFixed(0)} %`;

const heard = ({ heardMsAgo }: AnswerFreshness['hosts'][number]): string =>
  heardMsAgo === null ? 'never reached' : `last reached ${durationText(heardMsAgo)} ago`;

const silence = (name: string, freshness: AnswerFreshness): string => {
  const host = freshness.hosts.find((other) => other.name === name);
  return host ? `${name} (${host.state}, ${heard(host)})` : name;
};

const STALE_MS = 5_000;

/**
 * `answered by a; data from 2 other hosts, at most 0.8 s old; no answer from c (failed, last reached 12 s
 * ago)`. Null: nothing is stale or missing.
 */
export const freshnessLine = (freshness: AnswerFreshness): string | null => {
  const silent = new Set(freshness.silent);
  const others = freshness.hosts.filter(({ name }) => name !== freshness.host && !silent.has(name));
  const oldest = Math.max(...others.map(({ heardMsAgo }) => heardMsAgo ?? 0));
  if (silent.size === 0 && oldest < STALE_MS) return null;
  const news = `data from ${others.length} other host${others.length === 1 ? '' : 's'}, at most ${durationText(oldest)} old`;
  const parts = [`answered by ${freshness.host}`];
  if (others.length > 0) parts.push(news);
  if (silent.size > 0)
    parts.push(`no answer from ${[...silent].map((name) => silence(name, freshness)).join(', ')}`);
  return parts.join('; ');
};

export const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? '' : 's'}`;
