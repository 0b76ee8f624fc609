/** A mesh to measure: either all its hosts are real cores (whole.ts), or one is (light.ts). */
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Millis } from '../../../protocol/base/time.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { serviceSpec } from '../../../sim/mesh/mesh.ts';
import { runUntil, type World } from '../../../sim/world/world.ts';
import type { Usage } from './meter.ts';

export interface Fleet {
  readonly world: World;
  /** the real cores; the first one takes the commands */
  readonly cores: readonly [Host, ...Host[]];
  /** all hosts but the first core */
  readonly others: readonly HostId[];
  /** sums of all real cores */
  readonly usage: Usage;
  cutPower(hosts: readonly HostId[]): void;
  boot(host: HostId): void;
  /** lets the first core write a change, and returns the time from its flood until the last host has it */
  spreadChange(): Millis;
}

/** Each fleet begins with this service, which has no tasks. */
export const SERVICE = serviceSpec('web', 0);

/** Time after which hosts that have started are no longer new to each other. */
export const SETTLE_MS = 15_000;

export const runFor = (world: World, ms: Millis): void => runUntil(world, world.now + ms);

/** Runs until `isDone`, which is asked after each `stepMs`. Returns how long that took. */
export function runUntilDone(
  world: World,
  { stepMs, limitMs }: { stepMs: Millis; limitMs: Millis },
  isDone: () => boolean,
): Millis | 'never' {
  const from = world.now;
  while (!isDone()) {
    if (world.now - from >= limitMs) return 'never';
    runFor(world, stepMs);
  }
  return world.now - from;
}
