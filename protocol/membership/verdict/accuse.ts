/**
 * The work of an observer. When a host falls silent, the observer tries a TCP connect and writes an
 * accusation. When the host is heard again, the observer writes an objection or takes the accusation back
 * (rule V10).
 */

import type { HostId } from '../../base/identity.ts';
import type { TcpProbeOutcome } from '../../base/input.ts';
import { emit, log, type State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import type { VoteBody } from '../../rows/records/alert.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { bodyByOrigin } from '../../rows/records/table.ts';
import { writeRow } from '../../rows/records/write.ts';
import { currentObservers, neighboursOf } from './observers.ts';
import { OTHER_SITE_CONNECT_MS, startTcpProbe } from './probe.ts';
import { dialAddressOf } from './reachability.ts';
import { isAtOtherSite } from './sites.ts';
import type { HostProbe, PeerState } from './state.ts';
import {
  hasObjection,
  isHeard,
  isRecordOfOtherStart,
  isStartWindowOver,
  reportsStalled,
  votesAbout,
} from './verdict.ts';
import {
  directPeers,
  hostBody,
  hostName,
  hostState,
  membershipView,
  peerOf,
  touchDirectPeer,
} from './view.ts';

const SECOND_REFUSAL_MS = 300;
const FIRST_PAUSE_MS = 1_000;
const MAX_PAUSE_MS = 8_000;
export const PING_PAUSE_MS = 1_000;
const UNKNOWN_PAUSE_MS = 5_000;
/** A former neighbour is dropped from `near` after this time. No heartbeat counts for that long. */
const NEAR_MS = 20_000;

export const observesHost = (state: State, host: HostId): boolean =>
  currentObservers(state, host).includes(state.self);

/** Handles the report of the heartbeat machine that an observed host has been silent for `forMs`. */
export function onSilent(state: State, host: HostId, forMs: Millis): void {
  const peer = touchDirectPeer(state, host);
  peer.silentMs = forMs;
  if (peer.hostProbe || !hostBody(state, host) || ['failed', 'left'].includes(hostState(state, host))) return;
  const { loneVerdictMs, confirmMs } = state.config.tunables;
  if (isIsolated(state) && forMs < loneVerdictMs - confirmMs) return;
  startHostProbe(state, host, peer);
}

/**
 * Probes a host whose connection ended. Its kernel may already refuse connects, long before heartbeats are
 * missed.
 */
export function onLinkLost(state: State, host: HostId): void {
  const peer = touchDirectPeer(state, host);
  log(state, 'info', `link to ${hostName(state, host)} closed`, { peer: host });
  if (peer.hostProbe || !observesHost(state, host) || ['failed', 'left'].includes(hostState(state, host)))
    return;
  startHostProbe(state, host, peer);
}

/**
 * True if more than half of the observed hosts are silent. Then this host is probably cut off itself, and
 * accuses nobody before `loneVerdictMs` (rule V1).
 */
function isIsolated(state: State): boolean {
  const { observed } = neighboursOf(state);
  const silent = observed.filter((host) => state.membership.peers.get(host)?.silentMs).length;
  return silent * 2 > observed.length;
}

/** Begins to probe a silent host by TCP, and pings it if it is connected. */
function startHostProbe(state: State, host: HostId, peer: PeerState): void {
  peer.hostProbe = {
    startedAt: state.now,
    refusals: 0,
    isAnswered: false,
    nextProbeAt: state.now,
    probing: false,
    pauseMs: FIRST_PAUSE_MS,
  };
  if (state.gossip.peers.has(host)) {
    ping(state, host);
  }
  sendHostProbe(state, host, peer.hostProbe);
}

/**
 * Repeats the TCP connects to silent hosts, with growing pauses, and forgets former neighbours. Called on
 * every tick.
 */
export function continueHostProbes(state: State): void {
  let isInDoubt = false;
  for (const [host, peer] of directPeers(state)) {
    const { hostProbe } = peer;
    if (!hostProbe && peer.silentMs === 0 && !isHeard(state, peer, NEAR_MS))
      state.membership.near.delete(host);
    if (!hostProbe) continue;
    isInDoubt ||= peer.state === 'alive' || peer.state === 'suspect';
    if (hostProbe.probing || state.now < hostProbe.nextProbeAt) continue;
    if (mayAccuse(state, host)) sendHostProbe(state, host, hostProbe);
    else endHostProbe(peer);
  }
  // Skip this if this host has left: it gets no heartbeats, so all other hosts seem silent. With a full disk
  // it may stay in that state.
  if (isInDoubt && isIsolated(state) && !hostBody(state, state.self)?.left) pingLinkedHosts(state);
}

/**
 * Pings all connected hosts while most observed hosts are silent. The connected hosts may still be alive, and
 * their objections count only as long as they answer.
 */
function pingLinkedHosts(state: State): void {
  for (const host of state.gossip.peers.keys()) {
    if (isRemovedHost(state.table, host)) continue;
    const peer = peerOf(state, host);
    if (peer.state === 'left' || state.now - Math.max(peer.pingedAt, peer.heardAt ?? 0) < PING_PAUSE_MS)
      continue;
    peer.pingedAt = state.now;
    ping(state, host);
  }
}

/**
 * Pings hosts that are still `unknown` after the start window: all their observers may be stalled, so nobody
 * else could report on them. Called about once a second.
 */
export function pingUnknownHosts(state: State): void {
  if (!isStartWindowOver(state)) return;
  for (const host of membershipView(state).notAlive) {
    if (hostState(state, host) !== 'unknown') continue;
    const peer = peerOf(state, host);
    if (state.now - peer.pingedAt < UNKNOWN_PAUSE_MS) continue;
    peer.pingedAt = state.now;
    ping(state, host);
  }
}

/**
 * Pings a failed host that is connected again. Failed hosts get no heartbeats from here, so both sides would
 * wait for the next feeler. Called only once the host's rows have arrived: with its old record, an answer
 * would bring back claims from before its restart.
 */
export function pingIfFailed(state: State, host: HostId): void {
  if (hostState(state, host) === 'failed') ping(state, host);
}

/** Only observers accuse, and never a host that has left the mesh. */
const mayAccuse = (state: State, host: HostId): boolean =>
  observesHost(state, host) && hostState(state, host) !== 'left';

/**
 * Stops probing a host that has left, or that other hosts observe since the rings changed: its heartbeats now
 * go to its new observers.
 */
function endHostProbe(peer: PeerState): void {
  peer.hostProbe = null;
  peer.silentMs = 0;
}

/**
 * Sends a ping with the present time as its token. The answer returns the token, which proves that the host
 * lived at that time, however late the answer is read.
 */
export const ping = (state: State, host: HostId): void =>
  emit(state, { kind: 'send', to: host, message: { type: 'ping', token: Math.floor(state.now) } });

function sendHostProbe(state: State, host: HostId, hostProbe: HostProbe): void {
  const at = dialAddressOf(state, host);
  // A host behind NAT that has no tunnel is judged by its silence alone.
  if (!at) return hostBody(state, host) && onHostProbed(state, host, 'unreachable');
  hostProbe.probing = true;
  startTcpProbe(state, at, probeTimeoutMs(state, host, hostProbe), { about: 'host', host });
}

function probeTimeoutMs(state: State, host: HostId, { isAnswered }: HostProbe): Millis {
  const { confirmMs, loneVerdictMs } = state.config.tunables;
  // The kernel retransmits a lost SYN after one second. Allow time for that if the host answered before.
  if (!isAtOtherSite(state, host)) return isAnswered ? 1.5 * confirmMs : confirmMs;
  if (isAnswered) return OTHER_SITE_CONNECT_MS;
  // No host may accuse it before `loneVerdictMs` anyway, so the connect may take that long (rule V34).
  return Math.max(confirmMs, loneVerdictMs - peerOf(state, host).silentMs) + confirmMs / 2;
}

/**
 * Handles the outcome of a TCP connect to a silent host. If the outcome may be chance, it probes once more;
 * otherwise it accuses the host accordingly (rule V10).
 */
export function onHostProbed(state: State, host: HostId, outcome: TcpProbeOutcome): void {
  const peer = peerOf(state, host);
  const { hostProbe } = peer;
  if (!hostProbe) return;
  hostProbe.probing = false;
  if (!mayAccuse(state, host)) return endHostProbe(peer);
  const wasAnswered = hostProbe.isAnswered;
  hostProbe.isAnswered = outcome === 'open' || outcome === 'refused';
  const isYoung = state.now - hostProbe.startedAt < SECOND_REFUSAL_MS;
  if (outcome === 'refused' && hostProbe.refusals === 0) hostProbe.refusals = 1;
  // Probe again before accusing: a single connect may be lost, and an accusation could
  // replace all containers of the host.
  else if (wasAnswered && !hostProbe.isAnswered) hostProbe.pauseMs = FIRST_PAUSE_MS;
  // A process that is ending still accepts connects for a moment. Right after its connection broke,
  // an open port proves nothing.
  else if (!(outcome === 'open' && isYoung && peer.silentMs === 0))
    return planNextProbe(state, host, peer, hostProbe, outcome);
  hostProbe.nextProbeAt = state.now + SECOND_REFUSAL_MS;
}

function planNextProbe(
  state: State,
  host: HostId,
  peer: PeerState,
  hostProbe: HostProbe,
  outcome: TcpProbeOutcome,
): void {
  hostProbe.refusals = outcome === 'refused' ? hostProbe.refusals + 1 : 0;
  hostProbe.nextProbeAt = state.now + hostProbe.pauseMs;
  hostProbe.pauseMs = Math.min(MAX_PAUSE_MS, hostProbe.pauseMs * 2);
  conclude(state, host, peer, outcome);
}

function conclude(state: State, host: HostId, peer: PeerState, outcome: TcpProbeOutcome): void {
  const { loneVerdictMs, confirmMs, heartbeatMs } = state.config.tunables;
  const stillHeard = peer.silentMs === 0 && peer.heardAt !== null;
  if (outcome === 'open') {
    // The kernel answers. If no heartbeats are missing, only a connection broke.
    if (stillHeard) peer.hostProbe = null;
    // An agent that has just started answers before its first heartbeat arrives. The silence then dates from
    // the previous agent process.
    else if (state.now - peer.agentStart.at >= heartbeatMs)
      writeAlert(state, host, unreachableIfFailed(state, host, 'stalled'));
  } else if (outcome === 'refused') {
    writeAlert(state, host, unreachableIfFailed(state, host, 'agent-down'));
  } else if (stillHeard) {
    peer.hostProbe = null;
  } else if ((isIsolated(state) || isAtOtherSite(state, host)) && peer.silentMs < loneVerdictMs) {
    // This host may be cut off, or the line to the other site may be full. Probe again when
    // this host may accuse (rules V1, V34).
    if (peer.hostProbe)
      peer.hostProbe.nextProbeAt = state.now + Math.max(0, loneVerdictMs - confirmMs - peer.silentMs);
  } else {
    writeAlert(state, host, 'unreachable');
  }
}

/**
 * Returns `unreachable` instead of `says` for a host that has failed already, if only its kernel answers and
 * nobody hears it. Observers that start later know of the failure only from such accusations. Otherwise they
 * would wait for votes on endpoints that nobody probes any more.
 */
function unreachableIfFailed(state: State, host: HostId, says: 'stalled' | 'agent-down'): VoteBody['says'] {
  const peer = peerOf(state, host);
  const hasFailed =
    hostState(state, host) === 'failed' || (peer.heardAt === null && isAccusedAsUnreachable(state, host));
  return hasFailed && !hasObjection(state, host, peer) ? 'unreachable' : says;
}

const isAccusedAsUnreachable = (state: State, host: HostId): boolean =>
  [...votesAbout(state, host)].some(([by, alert]) => by !== state.self && alert.says === 'unreachable');

/**
 * Writes an accusation or objection, unless the same one is held already. A host that has left and only waits
 * for its containers to stop writes none, since it could not take it back.
 */
function writeAlert(state: State, host: HostId, says: VoteBody['says']): void {
  if (hostBody(state, state.self)?.left) return;
  const incarnation = hostBody(state, host)?.incarnation;
  if (incarnation === undefined) return;
  const ours = bodyByOrigin(state.table, 'alert', host, 'verdict', state.self);
  if (ours?.incarnation === incarnation && ours.says === says) return;
  const { silentMs } = peerOf(state, host);
  const body = { incarnation, says, silentMs: Math.round(silentMs) };
  if (!writeRow(state, 'alert', host, 'verdict', body)) return;
  log(state, says === 'alive' ? 'info' : 'warn', `${hostName(state, host)}: ${says}`, {
    peer: host,
    silentMs,
  });
}

/**
 * Replaces this host's own objection or milder accusation about a host that it now takes for failed.
 * Otherwise the old row would count again once the rings make this host an observer again, and nobody would
 * correct it: failed hosts are not observed.
 */
export function accuseFailed(state: State, host: HostId): void {
  if (votesAbout(state, host).has(state.self)) writeAlert(state, host, 'unreachable');
}

/** Ends the silence of a host after an authentic datagram or a pong that it sent at time `at`. */
export function onHeard(state: State, host: HostId, at = state.now): void {
  const peer = touchDirectPeer(state, host);
  if (peer.heardAt === null || at >= peer.heardAt) {
    peer.heardAt = at;
    peer.ownStallMs = 0;
  }
  peer.silentMs = 0;
  // The datagram waited while this host's own main loop was stalled. The sender may have died since.
  if (!isHeard(state, peer)) return;
  const { hostProbe } = peer;
  const refusedLately = hostProbe !== null && hostProbe.refusals > 0;
  const linkJustBroke = hostProbe !== null && state.now - hostProbe.startedAt < 2 * SECOND_REFUSAL_MS;
  if (!refusedLately && !linkJustBroke) peer.hostProbe = null;
  if (reportsStalled(state, peer)) {
    if (observesHost(state, host)) writeAlert(state, host, 'stalled');
    return;
  }
  const record = hostBody(state, host);
  if (refusedLately || (record && isRecordOfOtherStart(state, record, peer))) return;
  const alerts = votesAbout(state, host);
  const ours = alerts.get(state.self);
  const othersAccuse = [...alerts].some(([by, alert]) => by !== state.self && alert.says !== 'alive');
  if (ours ? ours.says !== 'alive' : othersAccuse && observesHost(state, host))
    writeAlert(state, host, 'alive');
}
