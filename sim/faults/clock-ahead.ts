/**
 * A clock is ahead by more than two clocks may differ (rule R13). The host refuses commands while it can
 * reach other hosts. Rows that it acknowledges alone count elsewhere only when their time has come. So the
 * clock is minutes ahead and not a day.
 */
import { randomFraction } from '../../protocol/base/random.ts';
import { lasting } from './lasting.ts';

const AHEAD_MS = { least: 61_000, most: 150_000 };

export const clockAhead = lasting({
  what: 'clock-ahead',
  leastMs: 2000,
  mostMs: 60000,
  draw: (_mesh, random) => ({
    ms: Math.round(AHEAD_MS.least + randomFraction(random) * (AHEAD_MS.most - AHEAD_MS.least)),
  }),
  begin: (host, { ms = 0 }) => {
    host.clockOffsetMs = ms;
  },
  end: (host) => {
    host.clockOffsetMs = 0;
  },
});
