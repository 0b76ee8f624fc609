/**
 * The scenarios that a mesh goes through while it is measured. All times are virtual, except the processor's.
 */
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Millis } from '../../../protocol/base/time.ts';
import { isStartWindowOver } from '../../../protocol/membership/verdict/verdict.ts';
import { hostState } from '../../../protocol/membership/verdict/view.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { after } from '../../../sim/world/world.ts';
import { type Fleet, runFor, runUntilDone, SERVICE, SETTLE_MS } from './fleet.ts';

export type Report = (name: string, unit: string, value: number | 'never') => void;

const REST_MS = 30_000;
const CHANGES = 9;
const CHURN = { hosts: 6, everyMs: 5_000, awayMs: 8_000 };
const RACK = { hosts: 20, mostShare: 0.2, windowMs: 15_000 };
const BURST_MS = 10_000;
const WATCH = { stepMs: 10, limitMs: 60_000 };

/**
 * Plays a scenario for at least `windowMs`, and reports what a real core sends and computes in a second of
 * it.
 */
function measure(fleet: Fleet, report: Report, name: string, windowMs: Millis, play?: () => void): void {
  const { world, usage, cores } = fleet;
  const [before, from] = [{ ...usage }, world.now];
  play?.();
  runFor(world, Math.max(0, from + windowMs - world.now));
  const hostSeconds = (cores.length * (world.now - from)) / 1_000;
  report(`${name}_bytes`, 'B/s', (usage.bytes - before.bytes) / hostSeconds);
  report(`${name}_messages`, '1/s', (usage.messages - before.messages) / hostSeconds);
  report(`${name}_cpu`, 'ms/s', (usage.cpuMs - before.cpuMs) / hostSeconds);
}

export const rest = (fleet: Fleet, report: Report, name = 'rest'): void =>
  measure(fleet, report, name, REST_MS);

export function change(fleet: Fleet, report: Report): void {
  for (let i = 0; i < CHANGES; i++) {
    report('change_to_all', 'ms', fleet.spreadChange());
    runFor(fleet.world, 200);
  }
}

const areAll = (judges: readonly Host[], hosts: readonly HostId[], verdict: 'alive' | 'failed'): boolean =>
  judges.every((core) => hosts.every((host) => hostState(stateOf(core), host) === verdict));

/**
 * Cuts the power of hosts, and returns the time until the real cores take all of them for failed. Cores that
 * have just started are left out: most hosts of a large mesh are still unknown to them, and have no vote.
 */
function timeToVerdict(fleet: Fleet, hosts: readonly HostId[]): Millis | 'never' {
  fleet.cutPower(hosts);
  const judges = fleet.cores.filter((core) => core.agent && isStartWindowOver(stateOf(core)));
  return runUntilDone(fleet.world, WATCH, () => areAll(judges, hosts, 'failed'));
}

/** Lets hosts that have booted become ordinary members again. */
function recover(fleet: Fleet, hosts: readonly HostId[]): void {
  runFor(fleet.world, SETTLE_MS);
  if (!areAll(fleet.cores, hosts, 'alive')) throw new Error('hosts that have booted are not taken for alive');
}

/** One host after the other loses power and boots again, at the same rate in a mesh of any size. */
export function churn(fleet: Fleet, report: Report): void {
  const { world } = fleet;
  const hosts = fleet.others.slice(0, CHURN.hosts);
  measure(fleet, report, 'churn', (hosts.length + 1) * CHURN.everyMs, () => {
    for (const host of hosts) {
      const nextAt = world.now + CHURN.everyMs;
      after(world, CHURN.awayMs, () => fleet.boot(host));
      report('churn_to_verdict', 'ms', timeToVerdict(fleet, [host]));
      runFor(world, Math.max(0, nextAt - world.now));
    }
  });
  recover(fleet, hosts);
}

/** Twenty hosts lose power at once; in a small mesh a fifth of it. */
export function rack(fleet: Fleet, report: Report): void {
  const hosts = fleet.others.slice(-Math.min(RACK.hosts, Math.ceil(RACK.mostShare * fleet.others.length)));
  measure(fleet, report, 'rack', RACK.windowMs, () =>
    report('rack_to_verdict', 'ms', timeToVerdict(fleet, hosts)),
  );
  rest(fleet, report, 'rest_without_rack');
  for (const host of hosts) fleet.boot(host);
  recover(fleet, hosts);
}

/**
 * One command asks for many tasks. Their slots are filled once the names of all real cores lead to all of
 * them.
 */
export function burst(fleet: Fleet, report: Report, slots: number): void {
  const isFilled = ({ agent }: Host): boolean =>
    [...agent!.process.zone.services.values()].some(({ tasks }) => tasks.length === slots);
  measure(fleet, report, 'burst', BURST_MS, () => {
    fleet.cores[0].agent?.loop.command(
      { command: 'scale', service: SERVICE.Name, replicas: slots },
      () => undefined,
    );
    const ms = runUntilDone(fleet.world, WATCH, () => fleet.cores.every(isFilled));
    report('burst_to_fill', 'ms', ms);
  });
  rest(fleet, report, 'rest_with_tasks');
}
