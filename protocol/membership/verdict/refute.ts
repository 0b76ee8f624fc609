/**
 * Refutes accusations against this host as SWIM does: a higher incarnation number voids all older ones
 * (rule V15).
 */
import type { HostId } from '../../base/identity.ts';
import { logNotice } from '../../base/notices.ts';
import type { State } from '../../base/state.ts';
import { writeRow } from '../../rows/records/write.ts';
import { raiseStartCount } from './duplicate-key.ts';
import { OBJECTION_WINDOW_MS, votersOn, votesAbout } from './verdict.ts';
import { hostBody, hostState } from './view.ts';

const PAUSE_MS = 1_000;
/**
 * Pause between refutations while the accuser would only repeat itself: it is cut off from this host, or
 * other observers contradict it.
 */
export const LONG_REFUTE_PAUSE_MS = 60_000;
const REFUTED_AGAIN_MS = 10_000;

export function refute(state: State): void {
  const { membership } = state;
  const body = hostBody(state, state.self);
  if (!body || body.left) return;
  const alerts = [...votesAbout(state, state.self)].filter(([by]) => hostState(state, by) !== 'failed');
  const accusers = alerts.flatMap(([by, { says }]) => (says === 'alive' ? [] : [by]));
  membership.accusedAt = accusers.length === 0 ? null : (membership.accusedAt ?? state.now);
  if (membership.accusedAt === null || mayBeContradicted(state, accusers, membership.accusedAt)) return;
  const isContradicted = accusers.length === 1 && alerts.length > 1;
  const isCut = !accusers.some((by) => state.gossip.peers.has(by));
  const sinceMs = state.now - membership.lastRefutedAt;
  if (sinceMs < (isContradicted || isCut ? LONG_REFUTE_PAUSE_MS : PAUSE_MS)) return;
  raiseStartCount(state, !isCut && sinceMs < REFUTED_AGAIN_MS);
  const incarnation = body.incarnation + 1;
  membership.lastRefutedAt = state.now;
  membership.incarnation = incarnation;
  writeRow(state, 'host', state.self, 'self', { ...body, incarnation });
  logNotice(state, 'accusation-refuted', { incarnation, by: accusers });
}

/**
 * True while other observers may still object to a single accuser, which may only have lost its own link.
 * Objections arrive within `OBJECTION_WINDOW_MS`.
 */
const mayBeContradicted = (state: State, accusers: HostId[], accusedAt: number): boolean =>
  accusers.length === 1 &&
  votersOn(state, state.self).length > 1 &&
  state.now - accusedAt < OBJECTION_WINDOW_MS;
