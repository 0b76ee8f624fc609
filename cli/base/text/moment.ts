/** Reads a point in time as Docker's flags do: a duration ago, a date, or seconds since 1970. */
import { InvalidArgumentError } from 'commander';
import { parseMillis } from './duration.ts';

const DATE = /^(\d{4}-\d\d-)(\d\d)(?:[Tt ](\d\d)(?::(\d\d)(?::(\d\d(?:\.\d+)?))?)?)?([Zz]|[-+]\d\d:\d\d)?$/;
const SECONDS = /^\d+(\.\d+)?$/;

/** Unix ms, or NaN. Missing parts are 0; a date without a zone is in the caller's. */
const parseDate = (text: string): number => {
  const [, month, day, hours = '00', minutes = '00', seconds = '00', zone = ''] = DATE.exec(text) ?? [];
  // `Date` reads 30 February as 2 March.
  const isReal = new Date(`${month}${day}`).getUTCDate() === Number(day);
  return isReal ? Date.parse(`${month}${day}T${hours}:${minutes}:${seconds}${zone}`) : Number.NaN;
};

/** Unix ms, by this machine's clock. */
export const parseMoment = (text: string, now = Date.now()): number => {
  if (SECONDS.test(text)) return Number(text) * 1_000;
  const ago = parseMillis(text);
  if (ago !== undefined) return Math.max(0, now - ago);
  const date = parseDate(text);
  if (Number.isNaN(date))
    throw new InvalidArgumentError(
      'Expected a duration such as 10m, or a date such as 2026-01-31 or 2026-01-31T12:00:00Z.',
    );
  return date;
};
