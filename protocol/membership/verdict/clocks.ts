/**
 * The time that this host and its neighbours agree on. Otherwise one wrong clock would decide alone which
 * rows are from the future (rule R13).
 */
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { type Hlc, hlcWall, type Millis } from '../../base/time.ts';
import type { PeerState } from './state.ts';
import { directPeers, hostBody } from './view.ts';

/** Clocks heard longer ago than this are ignored: they may have been set since. */
const FRESH_MS = 10_000;

/** A clock that shows a time before 2025 was never set, however many others agree with it. */
export const EARLIEST_VALID_WALL_MS = 1_735_689_600_000;

export interface HeardClock {
  host: HostId;
  /** how far it is ahead of this host's clock */
  offsetMs: Millis;
}

/** Lists the clocks of live, recently heard hosts. */
export function heardClocks(state: State): HeardClock[] {
  const clocks: HeardClock[] = [];
  for (const [host, peer] of directPeers(state)) {
    const { state: seen, heardAt } = peer;
    const isFresh = heardAt !== null && state.now - heardAt < FRESH_MS;
    const offsetMs = clockOffset(state, peer);
    if (offsetMs !== null && isFresh && (seen === 'alive' || seen === 'suspect'))
      clocks.push({ host, offsetMs });
  }
  return clocks;
}

/** Leaves out clocks that are certainly wrong; such hosts use their neighbours' clocks themselves. */
export const plausibleClocks = (state: State): HeardClock[] =>
  heardClocks(state).filter(
    ({ host, offsetMs }) =>
      !hasGoneBack(state, host, state.wall + offsetMs, state.table.hosts.get(host)?.row.hlc ?? 0),
  );

export const clockOffsets = (state: State): Millis[] =>
  plausibleClocks(state).map(({ offsetMs }) => offsetMs);

/**
 * True if a clock shows a time before `stamp`, which its host has already read or written.
 * Such a clock is wrong, unless most clocks around it were set back too (rule R18).
 */
function hasGoneBack(state: State, host: HostId, wall: Millis, stamp: Hlc): boolean {
  const earliest = hlcWall(stamp) - state.config.tunables.maxClockSkewMs;
  return wall < earliest && (hostBody(state, host)?.setBack?.upTo ?? 0) < earliest;
}

/** How far the host's clock is ahead of this host's clock now, in ms; null if the host was not heard. */
export const clockOffset = ({ now, wall }: State, { clockOriginMs }: PeerState): Millis | null =>
  clockOriginMs === null ? null : clockOriginMs + now - wall;

/**
 * Returns the median of this host's clock and its neighbours' clocks, Unix ms. Of two middle values it takes
 * the one nearer to this host's clock. This host's clock is left out if it is certainly wrong. Otherwise,
 * with a single neighbour, it would have half of the votes.
 */
export function agreedWall(state: State): Millis {
  const others = clockOffsets(state);
  const isOwnWrong = hasGoneBack(state, state.self, state.wall, state.meta.hlc);
  const offsets = isOwnWrong && others.length > 0 ? others : [0, ...others];
  offsets.sort((a, b) => a - b);
  const lower = offsets[(offsets.length - 1) >> 1] ?? 0;
  const upper = offsets[offsets.length >> 1] ?? 0;
  return state.wall + (Math.abs(lower) <= Math.abs(upper) ? lower : upper);
}
