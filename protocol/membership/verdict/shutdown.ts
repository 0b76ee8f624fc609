/** Reads from a host's record whether it shuts down in good order, and for how long its absence is expected (rules V24, V27). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import type { Shutdown } from '../../rows/records/host.ts';
import { hostBody, hostState, isDrained } from './view.ts';

/** A host that reboots is expected back within this time. */
export const REBOOT_MS = 600_000;
/** Its tasks then have this long to start. */
export const RECOVERY_MS = 120_000;

export const wholeWall = ({ wall }: State): Millis => Math.max(0, Math.floor(wall));

/** A clock that is set back must not prolong a wait. */
export const msSince = ({ wall }: State, at: Millis): Millis => Math.abs(wall - at);

/** Returns the shutdown that the host is in, or has not returned from. */
export function shutdownOf(state: State, host: HostId): Shutdown | undefined {
  const shutdown = hostBody(state, host)?.shutdown;
  return shutdown?.backAt === undefined ? shutdown : undefined;
}

export const isShuttingDown = (state: State, host: HostId): boolean => shutdownOf(state, host) !== undefined;

/** True once this host stops the tasks that stay, and starts no more. */
export const isStoppingAll = (state: State): boolean => shutdownOf(state, state.self)?.isStopping === true;

export const endedShutdown = (state: State, shutdown: Shutdown | undefined): Shutdown | undefined =>
  shutdown && { ...shutdown, backAt: shutdown.backAt ?? wholeWall(state) };

/** Returns the host's shutdown while that is no cause for concern. Nobody expects a host back that was switched off without a drain. */
export function expectedShutdown(state: State, host: HostId): Shutdown | undefined {
  const shutdown = shutdownOf(state, host);
  if (!shutdown || msSince(state, shutdown.since) >= REBOOT_MS) return undefined;
  const isOffForGood = shutdown.isPowerOff && hostState(state, host) === 'failed' && !isDrained(state, host);
  return isOffForGood ? undefined : shutdown;
}

/** True if the host has returned from a shutdown less than `withinMs` ago. */
export function isJustBack(state: State, host: HostId, withinMs = RECOVERY_MS): boolean {
  const backAt = hostBody(state, host)?.shutdown?.backAt;
  return backAt !== undefined && msSince(state, backAt) < withinMs;
}
