import { parseMillis } from '../../base/text/duration.ts';
import type { ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { readParsed, type Scope } from '../read/values.ts';

const someText = (text: string): string | undefined => text.trim().replace(/\s+/g, ' ') || undefined;

const wholeSeconds = (text: string): string | undefined => {
  const ms = parseMillis(text) ?? 0;
  return ms >= 1_000 ? String(Math.round(ms / 1_000)) : undefined;
};

const reader =
  (name: 'schedule' | 'timezone' | 'timeout', what: string, parse: (text: string) => string | undefined) =>
  (value: Value, draft: ServiceDraft, scope: Scope): void => {
    const text = readParsed(value, scope, what, parse);
    if (text !== undefined) draft[name] = { text, at: value.at };
  };

/** `resolve/schedules.ts` checks these three against the other keys. An empty schedule is a mistake, since an unset variable would otherwise turn the job into a service that runs all the time. */
export const readSchedule = reader('schedule', 'a cron expression in quotes, such as "30 2 * * *"', someText);
export const readTimezone = reader('timezone', 'a time zone, such as Europe/Berlin', someText);
export const readTimeout = reader('timeout', 'a duration of 1s or more, such as 30m or 2h', wholeSeconds);
