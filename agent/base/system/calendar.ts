/**
 * Reads cron expressions with croner. The library is loaded at the first use, so an agent without schedules
 * never runs it.
 */
import { createRequire } from 'node:module';
import type { Cron } from 'croner';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { CronCalendar } from '../../../protocol/model/services/schedule.ts';

let library: typeof import('croner') | undefined;

/** Throws if the expression is wrong. Without a function to call, croner starts no timer. */
function parse(expression: string, zone: string): Cron {
  // croner takes a text with a colon for a single date.
  if (expression.includes(':')) throw new Error('a field contains a colon');
  library ??= createRequire(import.meta.url)('croner') as typeof import('croner');
  // The tables of time zones take 8 MB of memory, and UTC needs none.
  return new library.Cron(expression, zone === 'UTC' ? { utcOffset: 0 } : { timezone: zone });
}

const isZone = (timeZone: string): boolean =>
  tryOr(false, () => timeZone === 'UTC' || Boolean(new Intl.DateTimeFormat('en-US', { timeZone })));

export const calendar: CronCalendar = {
  next(expression, zone, after) {
    return tryOr(null, () => parse(expression, zone).nextRun(new Date(after))?.getTime() ?? null);
  },
  fault(expression, zone) {
    if (!isZone(zone)) return `'${zone}' is not a time zone: use one such as Europe/Berlin or UTC`;
    const advice = 'write minute, hour, day, month and weekday, as in "30 2 * * *"';
    try {
      const first = parse(expression, zone).nextRun(new Date(0));
      return first ? null : `the schedule '${expression}' specifies a date that does not exist: ${advice}`;
    } catch (error) {
      const why = String(error instanceof Error ? error.message : error).replace(/^CronPattern: |\.$/g, '');
      return `'${expression}' is not a cron expression (${why}): ${advice}`;
    }
  },
  localTime(at, timeZone) {
    const date = new Date(at);
    // Swedish dates have the order of ISO 8601.
    const text = timeZone === 'UTC' ? date.toISOString() : date.toLocaleString('sv', { timeZone });
    return text.slice(0, 19).replace('T', ' ').replace(/:00$/, '');
  },
};
