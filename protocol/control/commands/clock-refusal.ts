/**
 * Refuses a command whose stamp most neighbours would not accept yet, because it is ahead of their clocks
 * (rules R13, R18).
 */

import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { hlcWall, type Millis, nextHlc } from '../../base/time.ts';
import { type HeardClock, heardClocks, plausibleClocks } from '../../membership/verdict/clocks.ts';
import { stampsAcceptedUpTo } from '../../membership/verdict/set-back.ts';
import { hostName } from '../../membership/verdict/view.ts';

const seconds = (ms: Millis): number => Math.round(ms / 1000);

export function refuseSkewedClock(state: State): Failure | null {
  const { maxClockSkewMs } = state.config.tunables;
  const stampedAt = hlcWall(nextHlc(state.meta.hlc, state.wall));
  const differs = ({ offsetMs }: HeardClock): boolean => Math.abs(offsetMs) > maxClockSkewMs;
  const holdsAside = ({ host, offsetMs }: HeardClock): boolean =>
    stampedAt > state.wall + offsetMs + maxClockSkewMs &&
    stampedAt > stampsAcceptedUpTo(state, host) + maxClockSkewMs;
  const sound = plausibleClocks(state);
  // If all clocks have gone back together, no neighbour has a better one to judge by.
  const clocks = sound.length > 0 ? sound : heardClocks(state).filter((clock) => !differs(clock));
  const off = clocks.filter((clock) => differs(clock) || holdsAside(clock));
  const [first] = off;
  if (first === undefined || off.length * 2 <= clocks.length) return null;
  const clock = `the clock of ${hostName(state, state.self)}`;
  if (differs(first)) {
    return failure(
      'CLOCK_OFF',
      `${clock} differs from the clocks of other hosts by ${seconds(-first.offsetMs)} s: correct it first`,
    );
  }
  const aheadMs = stampedAt - state.wall - first.offsetMs;
  const ahead = `${clock} was ahead, and its timestamps are still ahead by ${seconds(aheadMs)} s`;
  return failure(
    'CLOCK_OFF',
    `${ahead}: other hosts would not accept them, so run the command on another host`,
  );
}
