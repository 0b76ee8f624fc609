/** The time since a moment, kept up to date. */
import { now } from '../frame/clock.ts';
import { duration } from './words.ts';

export function Age({ at }: { at: string | number }) {
  const date = new Date(at);
  if (Number.isNaN(date.getTime())) return null;
  const ms = now.value - date.getTime();
  return (
    <time dateTime={date.toISOString()} title={date.toLocaleString()}>
      {ms < 1000 ? 'just now' : `${duration(ms)} ago`}
    </time>
  );
}
