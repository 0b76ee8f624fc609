/** The ticks of schedules around changes of the clock (rule J4). */
import { expect, test } from 'vitest';
import { calendar } from '../../../agent/base/system/calendar.ts';
import { isoText } from '../../../protocol/base/time.ts';
import { ticksAround } from '../../../protocol/model/schedules/ticks.ts';

const STEP_MS = 7 * 60_000;

/**
 * Returns the ticks that become due within these hours, for a host that stays up and for one that starts at
 * each step.
 */
function due(expression: string, zone: string, from: string, hours: number): string[] {
  const schedule = { expression, zone, timeoutMs: 1 };
  const start = Date.parse(from);
  const ticks = new Set<number>();
  for (let step = 0; step * STEP_MS < hours * 3_600_000; step++) {
    const now = start + step * STEP_MS;
    const found = ticksAround(calendar, schedule, now);
    if (step % 30 === 0) expect(ticksAround({ ...calendar }, schedule, now)).toEqual(found);
    if (found.latest > start) ticks.add(found.latest);
  }
  return [...ticks].map((tick) => isoText(tick).slice(5, 16));
}

test('02:30 in Berlin runs at 03:00 on the day that lacks it, and once on the day that has it twice', () => {
  expect(due('30 2 * * *', 'Europe/Berlin', '2026-03-28T00:00Z', 50)).toEqual([
    '03-28T01:30',
    '03-29T01:00',
    '03-30T00:30',
  ]);
  expect(due('30 2 * * *', 'Europe/Berlin', '2026-10-24T00:00Z', 50)).toEqual([
    '10-24T00:30',
    '10-25T00:30',
    '10-26T01:30',
  ]);
});

test.each(['2026-03-28T23:01Z', '2026-10-24T23:01Z'])(
  'every quarter of an hour loses no tick after %s',
  (from) => {
    expect(due('*/15 * * * *', 'Europe/Berlin', from, 4.2)).toHaveLength(16);
  },
);

test('UTC does not depend on the zone of the host, and the last tick may be years ago', () => {
  const schedule = { expression: '30 2 29 2 *', zone: 'UTC', timeoutMs: 1 };
  expect(ticksAround(calendar, schedule, Date.parse('2027-06-01T00:00Z'))).toEqual({
    latest: Date.parse('2024-02-29T02:30Z'),
    next: Date.parse('2028-02-29T02:30Z'),
  });
});
