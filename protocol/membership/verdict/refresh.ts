/**
 * Judges hosts, acts on changed verdicts, and opens the slots of failed hosts after their grace (rule C8).
 */
import type { HostState } from '../../base/contract/api.ts';
import type { EventKind } from '../../base/event-kinds.ts';
import type { HostId } from '../../base/identity.ts';
import { emit, log, type State } from '../../base/state.ts';
import { accuseFailed } from './accuse.ts';
import { hostsToRejudge } from './doubtful.ts';
import { noteDeadEndpoints } from './endpoints.ts';
import { emitEvent } from './mesh-event.ts';
import { isShuttingDown } from './shutdown.ts';
import { GRACE_OVER, type PeerState } from './state.ts';
import { judgeHost, votersOn, votesAbout } from './verdict.ts';
import {
  directPeers,
  hostBody,
  hostName,
  hostState,
  isKnownHost,
  membershipView,
  noteHostChanged,
  peerOf,
  sortedNames,
} from './view.ts';

/**
 * Limit of rounds per judgement. Chains of verdicts that depend on each other are shorter, so a verdict that
 * still changes after that is part of a cycle.
 */
const MAX_ROUNDS = 16;
/**
 * Limit of changes without new rows. Time alone causes only three: a host becomes suspect,
 * then failed, and is heard again.
 */
const MAX_VERDICT_CHANGES = 4;

interface Judged {
  host: HostId;
  peer: PeerState;
  before: HostState;
}

/** Judges all hosts whose verdict may have changed, and acts on the changes. */
export function refreshVerdicts(state: State): void {
  const doubtful = hostsToRejudge(state);
  if (doubtful.length === 0) return;
  const { hostChanges } = state.table;
  const others = doubtful.filter((host) => host !== state.self);
  const judged = others.map((host): Judged => {
    const peer = peerOf(state, host);
    noteAccused(state, host, peer);
    noteStart(state, host, peer);
    return { host, peer, before: peer.state };
  });
  const circling = judgeAll(state, judged);
  for (const each of judged) {
    if (circling.has(each) || isUndecided(each, hostChanges)) each.peer.state = each.before;
    else noteFailed(state, each.host, each.peer);
  }
  const changed = judged.filter(({ peer, before }) => peer.state !== before);
  for (const { host } of changed) noteHostChanged(state, host);
  for (const { host, peer, before } of changed) settleState(state, host, peer, before);
  for (const host of doubtful) noteDeadEndpoints(state, host);
  openFailed(state);
  state.membership.judgedAt = hostChanges;
  state.membership.isCertain = false;
}

/**
 * Judges the hosts again and again until no verdict changes, since votes depend on the verdicts about the
 * voters. Meanwhile the rings stay as they are, and nothing acts on a verdict. Returns the hosts whose
 * verdicts form a cycle; they keep their former state until new rows arrive (rule V17).
 */
function judgeAll(state: State, judged: Judged[]): ReadonlySet<Judged> {
  // Compute the view now. Later it would mix old and new verdicts.
  membershipView(state);
  const circling = new Set<Judged>();
  for (let round = 1; round <= MAX_ROUNDS; round++) {
    const changed = judged.filter(({ host, peer }) => {
      const before = peer.state;
      peer.state = judgeHost(state, host, peer);
      return peer.state !== before;
    });
    if (changed.length === 0) return new Set();
    if (round > MAX_ROUNDS / 2) for (const each of changed) circling.add(each);
  }
  return circling;
}

/**
 * True if the verdict has changed too often without new rows, and would now be `failed`. Verdicts change who
 * observes whom, which may change them back at the next judgement.
 */
function isUndecided({ peer, before }: Judged, hostChanges: number): boolean {
  if (peer.state === before) return false;
  const isNews = peer.changedAtHostChanges !== hostChanges;
  peer.changedAtHostChanges = hostChanges;
  peer.verdictChanges = isNews ? 1 : peer.verdictChanges + 1;
  return peer.verdictChanges > MAX_VERDICT_CHANGES && peer.state === 'failed';
}

/**
 * Remembers the incarnation at which a host failed, until the host is alive again. A suspect host counts as
 * back too; otherwise the first row of its refutation would fail it again until its record arrives. An
 * `unknown` host does not count as back: an objection about the failed incarnation proves nothing about a
 * later start.
 */
function noteFailed(state: State, host: HostId, peer: PeerState): void {
  if (peer.state === 'failed') peer.failedIncarnation = hostBody(state, host)?.incarnation ?? 0;
  else if (peer.state !== 'unknown' && peer.failedIncarnation !== null) {
    peer.failedIncarnation = null;
    peer.returnedAt = state.now;
  }
}

function noteAccused(state: State, host: HostId, peer: PeerState): void {
  let longestMs = -1;
  for (const { says, silentMs } of votesAbout(state, host).values())
    if (says !== 'alive') longestMs = Math.max(longestMs, silentMs);
  if (longestMs < 0) {
    peer.accusedSince = null;
    peer.accusedAt = null;
  } else {
    peer.accusedSince ??= state.now - longestMs;
    peer.accusedAt ??= state.now;
  }
}

/**
 * Notes when the record of a new incarnation or agent start arrived. After a reboot or an engine restart, the
 * host gets time to resume its tasks (rule C4).
 */
function noteStart(state: State, host: HostId, peer: PeerState): void {
  const body = hostBody(state, host);
  if (body && body.incarnation > (peer.judgedIncarnation ?? body.incarnation)) peer.renewedAt = state.now;
  peer.judgedIncarnation = body?.incarnation;
  if (body?.nonce !== peer.agentStart.nonce) peer.agentStart = { nonce: body?.nonce, at: state.now };
  if (body?.boot === peer.lastStart?.boot && body?.engineStart === peer.lastStart?.engineStart) return;
  peer.lastStart = body ?? null;
  peer.lastStartAt = state.now;
  state.membership.lastStartAt = state.now;
  state.dirty.all = true;
}

/**
 * Acts on a new verdict: writes the event, closes connections to a failed host, and marks all slots for
 * evaluation.
 */
function settleState(state: State, host: HostId, peer: PeerState, from: HostState): void {
  const next = peer.state;
  peer.stateSince = state.now;
  if (next === 'failed') {
    peer.load = null;
    dropOwnStall(peer);
    accuseFailed(state, host);
    emit(state, { kind: 'drop', host });
  }
  peer.opensAt = Number.POSITIVE_INFINITY;
  state.dirty.all = true;
  const isStopped = next === 'agent-down' && hostBody(state, host)?.away;
  const isGood = next === 'alive' || next === 'left' || isStopped;
  const reason = reportHostState(state, host, from, next);
  log(state, isGood ? 'info' : 'warn', `host ${hostName(state, host)} is ${next}`, {
    kind: `host-${next}`,
    peer: host,
    from,
    reason,
  });
}

/**
 * Undoes the shift of `heardAt` by `discountOwnStall`. The host may have been silent during this host's
 * stall. Now that observers have failed it, only new heartbeats count.
 */
function dropOwnStall(peer: PeerState): void {
  if (peer.heardAt !== null) peer.heardAt -= peer.ownStallMs;
  peer.ownStallMs = 0;
}

/**
 * Opens the slots of failed hosts after their grace. When more than half of the mesh fails within seconds, a
 * partition is likelier, so the grace is longer; it is judged again when it ends.
 */
function openFailed(state: State): void {
  const { graceMs, massGraceMs, massWindowMs } = state.config.tunables;
  const { known, notAlive } = membershipView(state);
  const staying = known.length - notAlive.filter((host) => hostState(state, host) === 'left').length;
  const waiting = notAlive
    .map((host) => state.membership.peers.get(host))
    .filter((p) => p?.state === 'failed');
  const newest = waiting.reduce(
    (latest, p) => Math.max(latest, p?.stateSince ?? 0),
    Number.NEGATIVE_INFINITY,
  );
  const recent = waiting.filter((p) => p && newest - p.stateSince <= massWindowMs).length;
  const mass = (recent + countFailing(state)) * 2 > staying;
  state.membership.nextOpenAt = Number.POSITIVE_INFINITY;
  for (const peer of waiting) {
    if (!peer || peer.opensAt === GRACE_OVER) continue;
    peer.opensAt = mass ? newest + massGraceMs : peer.stateSince + graceMs;
    if (state.now < peer.opensAt) {
      state.membership.nextOpenAt = Math.min(state.membership.nextOpenAt, peer.opensAt);
      continue;
    }
    peer.opensAt = GRACE_OVER;
    state.dirty.all = true;
    state.membership.isViewOld = true;
  }
}

/**
 * Counts the hosts that are silent or accused but have not failed yet. Verdicts on hosts that died at the
 * same moment can be seconds apart.
 */
function countFailing(state: State): number {
  const suspects = membershipView(state).notAlive.filter((host) => hostState(state, host) === 'suspect');
  const silent = directPeers(state).filter(
    ([host, peer]) => peer.state === 'alive' && peer.silentMs > 0 && isKnownHost(state, host),
  );
  return suspects.length + silent.length;
}

const KINDS: Partial<Record<HostState, EventKind>> = {
  suspect: 'host.suspect',
  stalled: 'host.stalled',
  'agent-down': 'host.agent-down',
  failed: 'host.failed',
  left: 'host.left',
};

/**
 * Writes the event for a new verdict, and returns its cause in words, or null. Every observer writes its own
 * event, and the reader merges events with the same topic.
 */
function reportHostState(state: State, host: HostId, from: HostState, to: HostState): string | null {
  // A host that is heard for the first time since this agent's start is no news. Its
  // certificate reports that it joined.
  const kind = to === 'alive' && from !== 'unknown' ? 'host.back' : KINDS[to];
  const cause = causeOf(state, host, from, to);
  if (kind) emitEvent(state, { kind, host, cause, topic: `${kind}/${host}` });
  return cause;
}

function causeOf(state: State, host: HostId, from: HostState, to: HostState): string | null {
  if (to === 'alive') return from === 'suspect' ? 'it is reachable again' : `it was ${from}`;
  if (to === 'left') return null;
  if (to === 'failed' && isShuttingDown(state, host)) return 'it was shut down cleanly';
  if (to === 'agent-down' && hostBody(state, host)?.away) return 'its agent was stopped cleanly';
  const alerts = votesAbout(state, host);
  const accusers = [...alerts].filter(([, alert]) => alert.says !== 'alive').map(([by]) => by);
  if (accusers.length === 0) return null;
  const voters = votersOn(state, host).length;
  const says = [...new Set(accusers.map((by) => alerts.get(by)?.says))].join(', ');
  const names = sortedNames(state, accusers);
  return `${says}, as reported by ${names.join(' and ')} (of ${voters} hosts that monitor it)`;
}
