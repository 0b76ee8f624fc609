/** Times of log lines and events, in the browser's time zone, and the periods that can be chosen. */

const UNIT_MS: Record<string, number> = { m: 60_000, h: 3_600_000, d: 86_400_000 };

export const PERIODS = [
  ['15m', 'Last 15 minutes'],
  ['1h', 'Last hour'],
  ['6h', 'Last 6 hours'],
  ['1d', 'Last 24 hours'],
  ['7d', 'Last 7 days'],
] as const;

/** Reads a period such as `15m`, `6h` or `7d`. Null: the text is none. */
export function periodMs(text: string): number | null {
  const [, number, unit = ''] = /^([1-9]\d{0,3})([mhd])$/.exec(text) ?? [];
  return number ? Number(number) * (UNIT_MS[unit] ?? 0) : null;
}

const DAY = new Intl.DateTimeFormat('en-GB', { weekday: 'short', day: 'numeric', month: 'short' });

/** `14:03:09` */
export const timeOfDay = (at: string | number): string => new Date(at).toTimeString().slice(0, 8);

/** `Sat 31 Jan` */
export const dayOf = (at: string | number): string => DAY.format(new Date(at));

export const isSameDay = (a: string | number, b: string | number): boolean =>
  new Date(a).toDateString() === new Date(b).toDateString();
