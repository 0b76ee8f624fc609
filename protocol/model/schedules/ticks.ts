/** The time by which jobs run, and the ticks of a schedule around it. */

import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { agreedWall, clockOffsets } from '../../membership/verdict/clocks.ts';
import type { CronCalendar, Schedule } from '../services/schedule.ts';

/**
 * Returns the agreed time. A host whose clock is far ahead of all its neighbours' takes the latest of theirs
 * (rule J4).
 */
export function scheduleNow(state: State): Millis {
  const offsets = clockOffsets(state);
  const latest = Math.max(...offsets);
  const isAhead = offsets.length > 0 && latest < -state.config.tunables.maxClockSkewMs;
  return Math.max(0, Math.round(isAhead ? state.wall + latest : agreedWall(state)));
}

interface Ticks {
  /** the last tick up to now; -Infinity: there is none */
  latest: Millis;
  /** the first tick after now; Infinity: there is none */
  next: Millis;
}

/**
 * The last answer for each schedule, which holds until its next tick. Asking the calendar may take a
 * millisecond.
 */
const answers = new WeakMap<CronCalendar, Map<string, Ticks>>();
const MAX_ANSWERS = 10_000;

export function ticksAround(calendar: CronCalendar, { expression, zone }: Schedule, now: Millis): Ticks {
  const known = answers.get(calendar) ?? new Map<string, Ticks>();
  answers.set(calendar, known);
  const key = `${zone} ${expression}`;
  const held = known.get(key);
  if (held && held.latest <= now && now < held.next) return held;
  const after = (time: Millis): Millis => calendar.next(expression, zone, time) ?? Number.POSITIVE_INFINITY;
  const next = after(now);
  const isFollowing = held !== undefined && held.next <= now && after(held.next) === next;
  const found = { latest: isFollowing ? held.next : latestTick(after, now), next };
  if (known.size >= MAX_ANSWERS) known.clear();
  known.set(key, found);
  return found;
}

/** Looks back over a minute, an hour, a day, a month and a year, and then over all time. */
const SPANS_MS = [60_000, 3_600_000, 86_400_000, 2_678_400_000, 31_622_400_000, Number.POSITIVE_INFINITY];

/** Finds the last tick by bisection, since the calendar only looks forward. */
function latestTick(after: (time: Millis) => Millis, now: Millis): Millis {
  const span = SPANS_MS.find((ms) => after(Math.max(0, now - ms)) <= now);
  if (span === undefined) return Number.NEGATIVE_INFINITY;
  let [latest, high] = [after(Math.max(0, now - span)), now];
  for (let following = after(latest); following <= now; following = after(latest)) {
    const middle = Math.floor((following + high) / 2);
    const tick = after(middle);
    if (tick <= now) latest = tick;
    else [latest, high] = [following, middle];
  }
  return latest;
}
