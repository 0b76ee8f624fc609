/**
 * Sets the pace of the core's clock tick: fast while something happens, and once a second when idle (rule
 * K4).
 */

import type { Effect } from './base/effect.ts';
import type { HostId } from './base/identity.ts';
import type { Input } from './base/input.ts';
import { type State, startTimer } from './base/state.ts';
import { msUntilNextPeriod } from './base/time.ts';
import { isInGossipBurst } from './gossip/burst.ts';
import { isFloodTimer } from './gossip/spread.ts';
import { mayVerdictsTimeOut } from './membership/verdict/doubtful.ts';
import { isServiceOrObjectRow } from './model/services/rows.ts';

/**
 * The core goes idle after this time without news. Waits that must be exact are shorter, or have timers of
 * their own.
 */
const QUIET_MS = 3_000;
const BURST_REVIEW_MS = 5_000;

/**
 * Marks all services for evaluation while a timeout alone may change a claim. In a burst, this happens less
 * often (rule R22).
 */
export function markDirtyForTimeouts(state: State): void {
  const waitMs = isInGossipBurst(state) ? BURST_REVIEW_MS : 0;
  if (mayVerdictsTimeOut(state)) state.fullReviewAt = Math.min(state.fullReviewAt, state.now + waitMs);
  if (state.now < state.fullReviewAt) return;
  state.fullReviewAt = Number.POSITIVE_INFINITY;
  state.dirty.all = true;
}

/** Sets the timer for the next tick. Called on each tick. */
export function scheduleNextTick(state: State): void {
  const { pace, local, membership, config } = state;
  const isQuiet = state.now - pace.newsAt >= QUIET_MS;
  pace.isResting = isQuiet && local.isReady && membership.doubted.length === 0 && !mayVerdictsTimeOut(state);
  const { tickMs, restTickMs } = config.tunables;
  startTimer(state, 'tick', pace.isResting ? msUntilNextPeriod(state.wall, restTickMs) : tickMs);
}

/**
 * Leaves the idle state if this step had an input or an effect that may need ticks. Called after each step.
 */
export function noteActivity(state: State, input: Input): void {
  if (isOfTasks(input)) return;
  const hasActed = state.out.effects.some(
    (effect) => effect.kind !== 'timer' && effect.kind !== 'heartbeat' && !isOfLease(effect),
  );
  if (hasActed || !isRoutine(state, input)) leaveIdleState(state);
}

export function leaveIdleState(state: State): void {
  state.pace.newsAt = state.now;
  if (state.pace.isResting) scheduleNextTick(state);
}

/**
 * True for pulls, starts, and floods of claims and services. These inputs need no fast ticks, since their
 * waits have timers of their own.
 */
function isOfTasks(input: Input): boolean {
  switch (input.kind) {
    case 'timer':
      return input.timer === 'work' || isFloodTimer(input.timer);
    case 'engine':
      return input.event.event === 'pulled' || input.event.event === 'started';
    case 'message': {
      const { message } = input;
      if (message.type !== 'rows') return message.type === 'stored';
      return (
        message.how === 'flood' &&
        message.rows.every((row) => row.kind === 'claim' || isServiceOrObjectRow(row))
      );
    }
    default:
      return false;
  }
}

/** Leases are also renewed in an idle mesh. */
const isOfLease = (one: Input | Effect): boolean =>
  'message' in one && (one.message.type === 'lease' || one.message.type === 'granted');

function isRoutine(state: State, input: Input): boolean {
  switch (input.kind) {
    case 'timer':
      return input.timer === 'tick';
    // Duties get their turn once a second at any pace.
    case 'duty':
      return true;
    case 'heartbeat':
      if (input.report.report === 'load-sent') return true;
      return input.report.report === 'heard' && !isRepairNear(state, input.report.host);
    default:
      return input.kind === 'load' || input.kind === 'used' || input.kind === 'requests' || isOfLease(input);
  }
}

/**
 * True if the host's digest differed in its previous heartbeat too. A single difference may only mean that a
 * flood is in transit.
 */
const isRepairNear = ({ gossip, now }: State, host: HostId): boolean =>
  (gossip.peers.get(host)?.differsSince ?? now) < now;
