/** The two clocks of a simulated host. */
import { hash32 } from '../../protocol/base/random.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { Host } from './host.ts';

export const TRUE_WALL_MS = 1_772_323_200_000;

/** The host's monotonic clock, which starts at another value on each host. */
export const monotonic = (host: Host): Millis =>
  host.world.now + (hash32(host.name) % 1_000_000) * host.boots;

export function wall({ world, clockOffsetMs, clockDrift, driftsSince }: Host): Millis {
  return Math.floor(TRUE_WALL_MS + world.now + clockOffsetMs + clockDrift * (world.now - driftsSince));
}

/** Makes the clock run too fast by this share from now on. The offset that it has gained so far stays. */
export function setDrift(host: Host, share: number): void {
  host.clockOffsetMs += Math.round(host.clockDrift * (host.world.now - host.driftsSince));
  host.clockDrift = share;
  host.driftsSince = host.world.now;
}
