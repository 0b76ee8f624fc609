/** Formats an alert for people, within the length that its receiver accepts. */

import type { AlertItem, AlertMessage } from '../../../protocol/base/contract/notify.ts';
import { isCommandOfFixes } from '../../../protocol/base/formats/problem-groups.ts';
import { elideMiddle } from '../../../protocol/base/text/shorten.ts';
import { describeFixEffect } from '../../../protocol/base/words/fixes.ts';

const FIELD_CHARACTERS = 400;
const TITLE_CHARACTERS = 150;
const MAX_ITEMS = 100;

/**
 * Flattens a text to one line. Causes quote the output of containers, which must not be able to forge a line
 * of the alert or a header.
 */
const line = (text: string, most = FIELD_CHARACTERS): string =>
  elideMiddle(
    text.replace(/[\p{Cc}\p{Zl}\p{Zp}\u202a-\u202e\u2066-\u2069]+/gu, ' ').trim(),
    most,
  ).toWellFormed();

function headOf({ state, severity, text }: AlertItem): string {
  const firing = severity === 'critical' ? 'Critical' : 'Warning';
  return line(`${{ firing, resolved: 'Resolved', test: 'Test' }[state]}: ${text}`);
}

function detailsOf({ state, cause, done, fixes = [], command, link }: AlertItem): string[] {
  const labelled = (details: Record<string, string | null | undefined>): string[] =>
    Object.entries(details).flatMap(([word, text]) => (text ? `${word}: ${line(text)}` : []));
  const ofFixes = fixes.flatMap((fix, index) =>
    labelled({
      [index === 0 ? 'Fix' : 'Or']: fix.command ?? describeFixEffect(fix),
      Effect: fix.command && describeFixEffect(fix),
    }),
  );
  const hasMore = state !== 'resolved' && !isCommandOfFixes(command, fixes);
  return [
    ...labelled({ Cause: cause, Done: done }),
    ...ofFixes,
    ...labelled({ See: hasMore ? command : null, Open: link }),
  ];
}

/** Returns one line for a header. Receivers would decode what follows `=?` (RFC 2047). */
export function alertTitle({ items: [first, ...rest] }: AlertMessage): string {
  const head = first ? line(headOf(first), TITLE_CHARACTERS).replaceAll('=?', '= ?') : '';
  return rest.length > 0 ? `${head} (and ${rest.length} more)` : head;
}

interface Form {
  fits(text: string): boolean;
  /** keeps the receiver from reading any text as markup */
  escaped?(text: string): string;
}

/**
 * Returns the whole text if it fits. Otherwise the last items lose their details, and then they are only
 * counted.
 */
export function alertBody(message: AlertMessage, { fits, escaped = (text) => text }: Form): string {
  const { items, from, at, outages = [] } = message;
  const lead = outages.length > 0 ? [escaped(line(outages.join('; ')))] : [];
  const foot = escaped(
    `Sent by ${line(from, 100)} at ${new Date(at).toISOString().slice(0, 19).replace('T', ' ')} UTC`,
  );
  const blocks = items.slice(0, MAX_ITEMS).map((item) => [headOf(item), ...detailsOf(item)].map(escaped));
  for (;;) {
    const more = items.length - blocks.length;
    const rest = more > 0 ? [`And ${more} more. See: shoal alerts`] : [];
    const text = [...lead, ...blocks.map((lines) => lines.join('\n')), ...rest, foot].join('\n\n');
    if (blocks.length === 0 || fits(text)) return text;
    // The first item is the cause of the incident, so its details go last.
    const detailed = blocks.findLast(
      (lines, index) => lines.length > 1 && (index > 0 || blocks.length === 1),
    );
    if (detailed) detailed.splice(1);
    else if (blocks.length === 1 && lead.length > 0) lead.pop();
    else blocks.pop();
  }
}

/** The text for receivers without a limit of their own. */
export const longAlertBody = (message: AlertMessage): string =>
  alertBody(message, { fits: ({ length }) => length <= 50_000 });
