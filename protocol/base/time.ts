/** Units of time, and the hybrid logical clock that orders writes. */

/** Milliseconds. In every input `now` is monotonic, from an arbitrary start, and `wall` is Unix time. */
export type Millis = number;

const NANOS_PER_MS = 1e6;
/**
 * Converts durations of Docker's API, which are in nanoseconds. A stored specification may have any value
 * there.
 */
export const nanosToMs = (nanos: unknown): Millis => (typeof nanos === 'number' ? nanos / NANOS_PER_MS : 0);

/**
 * Time by a hybrid logical clock (Kulkarni et al. 2014) in one integer: Unix milliseconds x 2048 + counter.
 * It stays below 2^53 until the year 2109.
 */
export type Hlc = number;

const COUNTER_SPAN = 2048;

export const hlcFromWall = (wall: Millis): Hlc => Math.max(0, Math.floor(wall)) * COUNTER_SPAN;
export const hlcWall = (hlc: Hlc): Millis => Math.floor(hlc / COUNTER_SPAN);

/**
 * Returns the stamp of a local write. It is never behind the wall clock, nor behind anything read (rule R12).
 */
export const nextHlc = (seen: Hlc, wall: Millis): Hlc => Math.max(seen + 1, hlcFromWall(wall));

const CLOCK_DIGITS = 11;
const STAMP_LENGTH = 25;

/**
 * A stamp as text of 25 characters: 11 of the clock, 14 of the writer's id. It identifies objects (rule R3)
 * and generations, looks like a Docker id, and sorts like the stamps themselves.
 */
type Stamp = string;

export const formatStamp = (hlc: Hlc, origin: string): Stamp =>
  hlc.toString(36).padStart(CLOCK_DIGITS, '0') + origin.slice(0, 14).padEnd(14, '0');

/**
 * Returns true if one command has written both stamps. A command's rows share a stamp, except that each new
 * service raises the stamp by one.
 */
export const isFromSameCommand = (a: Stamp, b: Stamp): boolean =>
  a.slice(CLOCK_DIGITS, STAMP_LENGTH) === b.slice(CLOCK_DIGITS, STAMP_LENGTH) &&
  Math.abs(hlcOfStamp(a) - hlcOfStamp(b)) < COUNTER_SPAN;

/**
 * Returns the clock time in a stamp. Text that is no stamp counts as later than everything, since its time is
 * unknown.
 */
export function hlcOfStamp(stamp: string): Hlc {
  const hlc = Number.parseInt(stamp.slice(0, CLOCK_DIGITS), 36);
  return Number.isSafeInteger(hlc) ? hlc : Number.POSITIVE_INFINITY;
}

/** The latest moment that a JavaScript `Date` can show, in Unix ms. A later one would make queries fail. */
export const MAX_DATE_MS = 8_640_000_000_000_000;

/** A timer that fires this much before a round time counts as on time. */
const EARLY_MS = 50;

/**
 * Returns the time until the wall clock next shows a multiple of the period. Periodic work is done at these
 * times, on all hosts: an idle agent then wakes once a second, and waking costs more than the work. Clocks
 * that differ only cost further wake-ups.
 */
export const msUntilNextPeriod = (wall: Millis, periodMs: Millis): Millis =>
  periodMs + EARLY_MS - ((wall + EARLY_MS) % periodMs);

const DAY_MS = 86_400_000;
/** The calendar repeats after 400 years. */
const DAYS_OF_400_YEARS = 146_097;

/**
 * Writes Unix ms as `2026-03-01T14:05:00.000Z`. Steps of the core may not use Date, so this counts the days
 * itself.
 */
export function isoText(ms: Millis): string {
  const days = Math.floor(ms / DAY_MS);
  const cycles = Math.floor(days / DAYS_OF_400_YEARS);
  let [year, month, day] = [1970 + 400 * cycles, 1, days - cycles * DAYS_OF_400_YEARS];
  const daysOfYear = (): number => (year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0) ? 366 : 365);
  const daysOfMonth = (): number =>
    month === 2 ? daysOfYear() - 337 : [4, 6, 9, 11].includes(month) ? 30 : 31;
  for (; day >= daysOfYear(); year++) day -= daysOfYear();
  for (; day >= daysOfMonth(); month++) day -= daysOfMonth();
  const digits = (value: number, count = 2): string => String(Math.floor(value)).padStart(count, '0');
  const rest = ms - days * DAY_MS;
  const time = [rest / 3_600_000, (rest / 60_000) % 60, (rest / 1_000) % 60]
    .map((part) => digits(part))
    .join(':');
  const years = year > 9_999 ? `+${digits(year, 6)}` : digits(year, 4);
  return `${years}-${digits(month)}-${digits(day + 1)}T${time}.${digits(rest % 1_000, 3)}Z`;
}
