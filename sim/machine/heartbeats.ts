/** Drives the heartbeat machine of a simulated agent, as the worker thread does for a real one. */

import { randomFraction } from '../../protocol/base/random.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { stepHeartbeat } from '../../protocol/membership/heartbeat/machine.ts';
import type { HeartbeatInput } from '../../protocol/membership/heartbeat/types.ts';
import { after } from '../world/world.ts';
import { monotonic, wall } from './clocks.ts';
import type { Host } from './host.ts';
import { enter, type Process } from './process.ts';

export type Happening<I = HeartbeatInput> = I extends unknown ? Omit<I, 'now' | 'wall'> : never;

export function stepMachine(host: Host, happening: Happening): void {
  if (!host.agent) return;
  const { machine, loop, process } = host.agent;
  for (const effect of stepHeartbeat(machine, { ...happening, now: monotonic(host), wall: wall(host) })) {
    if (effect.kind === 'datagram') host.wire.datagram(host, effect.address, effect.port, effect.bytes);
    else loop.post({ kind: 'heartbeat', report: effect });
  }
  planTick(host, process, machine.tickAt);
}

export function tickHeartbeat(host: Host, process: Process): void {
  const { now } = host.world;
  process.nextTick = null;
  const stalledMs = process.stalledUntil > now ? now - process.stalledSince : 0;
  const turnMs = now - (process.meter.turn?.since ?? now);
  const mainAgeMs = Math.max(stalledMs, turnMs, host.agent?.loop.waitedMs() ?? 0);
  stepMachine(host, { kind: 'tick', mainAgeMs });
}

function planTick(host: Host, process: Process, at: Millis): void {
  if (process.nextTick?.at === at) return;
  const planned = { at };
  process.nextTick = planned;
  const tick = (): void => {
    if (process.nextTick === planned) tickHeartbeat(host, process);
  };
  const ms = Math.max(0, at - monotonic(host)) + randomFraction(host.random);
  after(host.world, ms, () => enter(process, tick));
}
