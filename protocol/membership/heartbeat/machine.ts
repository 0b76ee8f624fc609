/**
 * The heartbeat machine (rule V7) is pure, and names the time of its next tick in `tickAt`. It sends
 * heartbeats to the peers in the feed, learns how long each watched one may be silent, and accepts authentic
 * datagrams from any address. What it has accepted is kept in memory only: after a restart of this host, a
 * recorded datagram of a peer may be accepted once, until the peer sends its next one. The core's TCP probes
 * cover that.
 */
import { type Millis, msUntilNextPeriod } from '../../base/time.ts';
import { type HeartbeatLink, type HeartbeatTime, syncLinksWithPeers } from './link.ts';
import { receiveHeartbeat } from './receive.ts';
import { sendHeartbeat } from './send.ts';
import type { HeartbeatInputOf, HeartbeatState } from './state.ts';
import {
  FEELERS_PER_TICK,
  feelerIntervalMs,
  HEARTBEAT_TICK_MS,
  LATE_AFTER_BEATS,
  LATE_PEER_FEELER_MS,
  SILENT_REPORT_REPEAT_MS,
  STALL_THRESHOLD_MS,
  silenceThresholdMs,
} from './timing.ts';
import { type HeartbeatEffect, type HeartbeatInput, startCountAbove } from './types.ts';

export { createHeartbeat, type HeartbeatCounters, type HeartbeatState } from './state.ts';
export type { HeartbeatTunables } from './timing.ts';

/** Changes the state in place. `now` must not go backwards between inputs. */
export function stepHeartbeat(state: HeartbeatState, input: HeartbeatInput): HeartbeatEffect[] {
  const effects: HeartbeatEffect[] = [];
  noteStall(state, input.now);
  const at: HeartbeatTime = { now: input.now, live: input.now - state.stalledMs };
  switch (input.kind) {
    case 'feed': {
      const { peers, ...feed } = input.feed;
      if (feed.starts !== undefined && feed.starts !== state.feed.starts)
        state.identity = { ...state.identity, starts: startCountAbove(state.identity.starts, feed.starts) };
      state.feed = feed;
      state.readOnlySince = feed.isReadOnly ? (state.readOnlySince ?? input.now) : undefined;
      syncLinksWithPeers(state.links, state.identity.self, peers, at, state.tunables);
      break;
    }
    case 'tick':
      tick(state, input, at, effects);
      break;
    case 'datagram':
      receiveHeartbeat(state, input, at, effects);
      break;
    case 'sendFailed':
      reportUnwell(state, input.code, input.now, effects);
      break;
  }
  state.lastInputAt = input.now;
  // Do not postpone a tick that is already due.
  if (input.kind === 'tick' || input.now < state.tickAt) state.tickAt = nextTickAt(state, input.now);
  return effects;
}

/**
 * Plans the next tick: once a period while all peers are heard, and up to every HEARTBEAT_TICK_MS while one
 * is late.
 */
function nextTickAt(state: HeartbeatState, now: Millis): Millis {
  const { heartbeatMs } = state.tunables;
  if (state.lastTickAt === undefined) return now;
  let at = state.lastTickAt + LATE_AFTER_BEATS * heartbeatMs;
  for (const link of state.links.active) {
    const lateAt = link.peer.watch
      ? silentSince(link) + state.stalledMs + LATE_AFTER_BEATS * heartbeatMs
      : at;
    at = Math.min(at, link.beatAt, link.feelAt, lateAt);
  }
  return Math.max(at, state.lastTickAt + HEARTBEAT_TICK_MS, now);
}

/**
 * Notices by late ticks that this worker or the whole machine was frozen. Every input checks this, since
 * after a freeze a waiting datagram may come before the tick.
 */
function noteStall(state: HeartbeatState, now: Millis): void {
  if (state.lastTickAt === undefined || now - state.tickAt <= STALL_THRESHOLD_MS) return;
  // The freeze may have begun soon after the last input, long before the tick was due.
  const stalledMs = now - Math.min(state.tickAt, state.lastInputAt + HEARTBEAT_TICK_MS);
  state.stalledMs += stalledMs;
  state.stalledSinceTickMs += stalledMs;
  state.stall = { from: state.lastInputAt, to: now };
  state.tickAt = now;
  // A round trip measured across the stall would be as long as the stall.
  for (const link of state.links.active) link.sent = [];
}

function tick(
  state: HeartbeatState,
  input: HeartbeatInputOf<'tick'>,
  at: HeartbeatTime,
  effects: HeartbeatEffect[],
): void {
  state.lastTickAt = at.now;
  // The main loop was frozen together with this worker, and that time does not count as its own stall.
  const stalledMs = Math.max(0, input.mainAgeMs - state.stalledSinceTickMs);
  // A main loop that cannot store anything counts as stalled, since it can do no more than a stalled one
  // (rule V19).
  state.mainAgeMs = Math.max(stalledMs, at.now - (state.readOnlySince ?? at.now));
  state.stalledSinceTickMs = 0;
  for (const link of state.links.active) {
    if (link.peer.beat && at.now >= link.beatAt) {
      sendHeartbeat(state, link, 'beat', input, effects);
      reportLoad(state, effects);
      link.beatAt = at.now + msUntilNextPeriod(input.wall, state.tunables.heartbeatMs);
    }
    if (link.peer.watch) watch(state, link, input, at, effects);
  }
  feelFailed(state, input, effects);
}

function reportLoad(state: HeartbeatState, effects: HeartbeatEffect[]): void {
  const { feed, sentLoad } = state;
  if (sentLoad?.cpuMille === feed.load.cpuMille && sentLoad.memoryMille === feed.load.memoryMille) return;
  state.sentLoad = feed.load;
  effects.push({ kind: 'report', report: 'load-sent', load: feed.load });
}

/** The live time since which a watched peer has sent nothing. */
const silentSince = ({ watchedLive = 0, heardLive = watchedLive }: HeartbeatLink): Millis =>
  Math.max(watchedLive, heardLive);

function watch(
  state: HeartbeatState,
  link: HeartbeatLink,
  input: HeartbeatInputOf<'tick'>,
  { now, live }: HeartbeatTime,
  effects: HeartbeatEffect[],
): void {
  const forMs = live - silentSince(link);
  const { heartbeatMs, silenceCeilingMs } = state.tunables;
  const isLate = forMs > LATE_AFTER_BEATS * heartbeatMs && forMs < silenceCeilingMs;
  if (isLate && now - link.lateFeelerAt >= LATE_PEER_FEELER_MS) {
    link.lateFeelerAt = now;
    sendHeartbeat(state, link, 'feeler', input, effects);
  }
  if (forMs <= silenceThresholdMs(link.arrivals, state.tunables)) return;
  if (link.silentNextAt !== undefined && now < link.silentNextAt) return;
  link.silentNextAt = now + SILENT_REPORT_REPEAT_MS;
  // Go back to the address in the feed. The last datagram may have come from another machine with the peer's
  // key.
  if (link.peer.address !== '') {
    link.address = link.peer.address;
    link.port = link.peer.port;
  }
  effects.push({ kind: 'report', report: 'silent', host: link.peer.host, forMs });
}

/** Sends feelers to failed hosts, the longest overdue first, so that each gets its turn. */
function feelFailed(
  state: HeartbeatState,
  input: HeartbeatInputOf<'tick'>,
  effects: HeartbeatEffect[],
): void {
  const due = state.links.active.filter((link) => link.peer.feel && input.now >= link.feelAt);
  if (due.length > FEELERS_PER_TICK) due.sort((a, b) => a.feelAt - b.feelAt);
  for (const link of due.slice(0, FEELERS_PER_TICK)) {
    link.feelAt = input.now + feelerIntervalMs(input.now - link.feelSince);
    sendHeartbeat(state, link, 'feeler', input, effects);
  }
}

function reportUnwell(state: HeartbeatState, code: string, now: Millis, effects: HeartbeatEffect[]): void {
  const before = state.unwellAt.get(code);
  // The peer's kernel refused the datagram, so its host lives. The core's own probes find that out.
  if (code === 'ECONNREFUSED' || (before !== undefined && now - before < SILENT_REPORT_REPEAT_MS)) return;
  state.unwellAt.set(code, now);
  effects.push({ kind: 'report', report: 'unwell', code });
}
