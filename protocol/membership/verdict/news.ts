/** Handles reports of the heartbeat machine, pings and pongs from other hosts. */

import type { HostId } from '../../base/identity.ts';
import type { Pong } from '../../base/message.ts';
import { emit, log, type State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import type { HeartbeatReport } from '../heartbeat/types.ts';
import { onHeard, onSilent, PING_PAUSE_MS, ping } from './accuse.ts';
import { isAtOtherSite } from './sites.ts';
import type { PeerState } from './state.ts';
import { directPeers, hostBody, noteHostChanged, peerOf } from './view.ts';

/**
 * A longer gap between inputs means that the event loop was blocked, since ticks come more often. The second
 * limit applies while the agent is idle.
 */
const STALL_MS = 1_000;
const STALL_AT_REST_MS = 1_200;
/**
 * Limit for the time that is added to `heardAt`. If the main loop stalls again and again, it has still read
 * its inbox in between, so a host that stays silent has died.
 */
const MAX_OWN_STALL_MS = 10_000;

/**
 * Moves `heardAt` of all hosts forward by the time that this host's event loop was blocked. Their messages
 * still wait in the inbox. Without this, their objections would be ignored until those messages are read.
 */
export function discountOwnStall(state: State, now: Millis): void {
  const before = state.now;
  if (now - before < (state.pace.isResting ? STALL_AT_REST_MS : STALL_MS)) return;
  for (const [, peer] of directPeers(state)) {
    if (peer.heardAt === null || peer.ownStallMs >= MAX_OWN_STALL_MS) continue;
    peer.heardAt += now - before;
    peer.ownStallMs += now - before;
  }
}

export function onHeartbeatReport(state: State, report: HeartbeatReport): void {
  switch (report.report) {
    case 'heard':
      return onHeardReport(state, report);
    case 'silent':
      state.dirty.view = true;
      return onSilent(state, report.host, report.forMs);
    case 'load-sent':
      state.membership.sentLoad = report.load;
      return;
    case 'unwell':
      return log(state, 'warn', 'the kernel refuses to send heartbeats', { code: report.code });
  }
}

function onHeardReport(state: State, report: Extract<HeartbeatReport, { report: 'heard' }>): void {
  const peer = peerOf(state, report.host);
  const record = hostBody(state, report.host);
  // Ignore the address in heartbeats that are older than the host's record.
  const isNews = record && report.incarnation >= record.incarnation;
  const moved = isNews && (record.address !== report.address || record.port !== report.port);
  noteAddress(state, report.host, moved ? { address: report.address, port: report.port } : null);
  if (report.address === record?.address && report.address !== peer.provenAddress) {
    peer.provenAddress = report.address;
    if (isAtOtherSite(state, report.host)) noteHostChanged(state, report.host);
  }
  peer.heardIncarnation = report.incarnation;
  peer.mainAgeMs = report.mainAgeMs;
  peer.clockOriginMs = state.wall + report.clockOffsetMs - state.now;
  peer.rttMs = report.rttMs ?? peer.rttMs;
  peer.load = { load: report.load, at: report.at };
  for (const { host, load, ageMs } of report.relayed) {
    const other = peerOf(state, host);
    if (host !== state.self && (!other.load || other.load.at < report.at - ageMs)) {
      other.load = { load, at: report.at - ageMs };
    }
  }
  if (peer.state !== 'alive') state.dirty.view = true;
  pingIfUnlinked(state, report.host, peer);
  onHeard(state, report.host, report.at);
}

function noteAddress(state: State, host: HostId, heardFrom: PeerState['heardFrom']): void {
  const peer = peerOf(state, host);
  const before = peer.heardFrom;
  if (before?.address === heardFrom?.address && before?.port === heardFrom?.port) return;
  peer.heardFrom = heardFrom;
  noteHostChanged(state, host);
}

/**
 * Pings a host that is heard but not connected. The transport dials at once for a message; otherwise a healed
 * partition would wait for the transport's back-off.
 */
function pingIfUnlinked(state: State, host: HostId, peer: PeerState): void {
  if (peer.state === 'alive' || peer.state === 'left' || state.gossip.peers.has(host)) return;
  if (state.now - peer.pingedAt < PING_PAUSE_MS) return;
  peer.pingedAt = state.now;
  ping(state, host);
}

export function answerPing(state: State, from: HostId, token: number): void {
  const { incarnation } = state.membership;
  emit(state, { kind: 'send', to: from, message: { type: 'pong', token, incarnation } });
}

/**
 * Handles the answer to a ping. It carries the incarnation, because a host that has restarted may answer
 * before its new record arrives, and its claims from before the restart must not count again.
 */
export function onPong(state: State, from: HostId, { token, incarnation }: Pong): void {
  const peer = peerOf(state, from);
  const record = hostBody(state, from);
  // The connection leads to the recorded address, yet heartbeats are missing. So the last heartbeat came from
  // a copy of the host elsewhere, and our heartbeats must not go there for ever.
  if (peer.silentMs > 0 && record && state.gossip.peers.get(from)?.address === record.address)
    noteAddress(state, from, null);
  peer.heardIncarnation = incarnation;
  // The main loop has answered, so it is not stalled.
  peer.mainAgeMs = 0;
  onHeard(state, from, Math.min(state.now, token));
}
