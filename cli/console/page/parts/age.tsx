/** The time since a moment, kept up to date. */
import { durationText } from '../../../../protocol/base/text/duration-text.ts';
import { now } from '../frame/clock.ts';

export function Age({ at }: { at: string | number }) {
  const date = new Date(at);
  if (Number.isNaN(date.getTime())) return null;
  const ms = now.value - date.getTime();
  return (
    <time dateTime={date.toISOString()} title={date.toLocaleString()}>
      {ms < 1000 ? 'just now' : `${durationText(ms)} ago`}
    </time>
  );
}
