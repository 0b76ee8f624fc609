/** The process of a simulated agent. It can be frozen as a whole, or its main loop can stall alone. */

import type { IpBlock } from '../../protocol/base/addresses/range.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { MeshEvent } from '../../protocol/membership/verdict/mesh-event.ts';
import type { ZoneHost, ZoneService } from '../../protocol/network/dns/zone-view.ts';
import type { OverlayPlan } from '../../protocol/network/overlay/plan.ts';
import { createMeter, type Meter } from './meter.ts';

export interface Process {
  isAlive: boolean;
  /** until then the main loop does not turn; heartbeats go on */
  stalledUntil: Millis;
  stalledSince: Millis;
  readonly meter: Meter;
  /** turns of the main loop that are due, at the latest when the stall ends */
  due: Set<() => void>;
  /** calls that wait while the whole process is frozen; null if it is not frozen */
  frozen: (() => void)[] | null;
  /** the planned tick of the heartbeat machine */
  nextTick: { at: Millis } | null;
  /** see `starts` of HeartbeatFeedFromCore */
  startsGiven: number | undefined;
  zone: {
    services: Map<string, ZoneService>;
    hosts: readonly ZoneHost[];
    flat: readonly IpBlock[];
    reserved?: readonly string[];
  };
  /** the targets of ports and domains that this agent has programmed into the kernel */
  ports: Pick<OverlayPlan, 'entries' | 'backends'>;
  /** wraps every call that runs in this process, for measuring */
  around: (run: () => void) => void;
  events: MeshEvent[];
  logs: { at: Millis; level: string; text: string; data: Record<string, unknown> }[];
}

export const createProcess = (): Process => ({
  isAlive: true,
  stalledUntil: 0,
  stalledSince: 0,
  meter: createMeter(),
  due: new Set(),
  frozen: null,
  nextTick: null,
  startsGiven: undefined,
  zone: { services: new Map(), hosts: [], flat: [] },
  ports: {},
  around: (run) => run(),
  logs: [],
  events: [],
});

/** Runs a function in that process: later if it is frozen, and never if it has ended. */
export function enter(process: Process, run: () => void): void {
  if (!process.isAlive) return;
  if (process.frozen) process.frozen.push(run);
  else process.around(run);
}

/** Ends a stall early. */
export function endStall(process: Process): void {
  process.stalledUntil = 0;
  for (const turn of [...process.due]) enter(process, turn);
}

export function thaw(process: Process): void {
  const waiting = process.frozen ?? [];
  process.frozen = null;
  for (const run of waiting) enter(process, run);
}
