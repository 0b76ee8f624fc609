/**
 * Reads from a host's record whether it shuts down in good order, and for how long its absence is expected
 * (rules V24, V27).
 */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { markAllServicesDirty } from '../../rows/records/changed.ts';
import type { HostShutdown } from '../../rows/records/host.ts';
import { hostBody, hostState, isDrained } from './view.ts';

/** A host that reboots is expected back within this time. */
export const REBOOT_ALLOWANCE_MS = 600_000;
/** After a reboot, the host's tasks have this long to start. */
export const START_AFTER_REBOOT_MS = 120_000;

/** Times are by this host's monotonic clock. */
export interface ObservedShutdown {
  /** since when the host's record has shown any shutdown, without a break */
  since: Millis;
  backSince: Millis | undefined;
  wasRebooting: boolean;
}

/** A host that reboots again and again gets no more time than for one reboot, whatever its record says. */
const isOverdue = ({ now, local }: State, host: HostId): boolean =>
  now - (local.shutdowns.get(host)?.since ?? now) >= REBOOT_ALLOWANCE_MS + START_AFTER_REBOOT_MS;

export const integerWallMs = ({ wall }: State): Millis => Math.max(0, Math.floor(wall));

/** Returns the absolute distance to `at`, so that a clock that is set back does not prolong a wait. */
export const msSince = ({ wall }: State, at: Millis): Millis => Math.abs(wall - at);

/** Returns the shutdown that the host is in, or has not returned from. */
export function shutdownOf(state: State, host: HostId): HostShutdown | undefined {
  const shutdown = hostBody(state, host)?.shutdown;
  return shutdown?.backAt === undefined ? shutdown : undefined;
}

export const isShuttingDown = (state: State, host: HostId): boolean => shutdownOf(state, host) !== undefined;

/** True once this host stops the tasks that stay, and starts no more. */
export const isStoppingAllTasks = (state: State): boolean =>
  shutdownOf(state, state.self)?.isStopping === true;

export const markShutdownEnded = (
  state: State,
  shutdown: HostShutdown | undefined,
): HostShutdown | undefined => shutdown && { ...shutdown, backAt: shutdown.backAt ?? integerWallMs(state) };

/**
 * Returns the host's shutdown while its absence is expected. A host that was powered off without a drain is
 * not expected back.
 */
export function expectedShutdown(state: State, host: HostId): HostShutdown | undefined {
  const shutdown = shutdownOf(state, host);
  if (!shutdown || msSince(state, shutdown.since) >= REBOOT_ALLOWANCE_MS || isOverdue(state, host))
    return undefined;
  const isOffForGood = shutdown.isPowerOff && hostState(state, host) === 'failed' && !isDrained(state, host);
  return isOffForGood ? undefined : shutdown;
}

/**
 * Returns for how long the host has been back from a shutdown. Its own clock may still have been wrong at the
 * boot.
 */
export function msSinceReboot(state: State, host: HostId): Millis {
  if (hostBody(state, host)?.shutdown?.backAt === undefined || isOverdue(state, host))
    return Number.POSITIVE_INFINITY;
  return state.now - (state.local.shutdowns.get(host)?.backSince ?? state.now);
}

export const isJustRebooted = (state: State, host: HostId): boolean =>
  msSinceReboot(state, host) < START_AFTER_REBOOT_MS;

/** True from the beginning of an expected absence until the host has had time to start its tasks. */
export const isRebooting = (state: State, host: HostId): boolean =>
  expectedShutdown(state, host) !== undefined || isJustRebooted(state, host);

/** Tracks since when each host has been shut down, or back. Call this at each review. */
export function watchShutdowns(state: State): void {
  const { shutdowns } = state.local;
  for (const host of shutdowns.keys()) if (!hostBody(state, host)?.shutdown) shutdowns.delete(host);
  for (const host of state.table.shutdowns) {
    const before = shutdowns.get(host);
    const backSince = isShuttingDown(state, host) ? undefined : (before?.backSince ?? state.now);
    const wasRebooting = isRebooting(state, host);
    // Tasks that have waited for the host may now run elsewhere.
    if (before?.wasRebooting && !wasRebooting) markAllServicesDirty(state);
    shutdowns.set(host, { since: before?.since ?? state.now, backSince, wasRebooting });
  }
}
