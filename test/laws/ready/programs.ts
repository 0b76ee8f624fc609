/**
 * Runs programs and Docker's schedule of health checks on a simulated mesh, whose agents have the real
 * checks.
 */

import { vi } from 'vitest';
import { delay } from '../../../agent/base/waiting.ts';
import type { Engine } from '../../../agent/drivers/engine/engine.ts';
import { withHealthChecks } from '../../../agent/features/checks/with-checks.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { Healthcheck } from '../../../protocol/base/contract/spec.ts';
import type { EngineEvent, ObservedContainer } from '../../../protocol/base/engine.ts';
import { observe } from '../../../sim/engine/driver.ts';
import { die } from '../../../sim/engine/hands.ts';
import { setHealth } from '../../../sim/engine/life.ts';
import type { Container, Driver } from '../../../sim/engine/model.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { type Mesh, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { releaseMesh } from '../../unit/mesh/releases.ts';

export const STEP_MS = 100;
const NEVER_MS = 1e9;
/** As `stopMs`: the program ends at once, but Docker reports that this much later. */
export const UNNOTICED_MS = 800;

/** All times count from the container's start. */
export interface Program {
  opensMs: Record<number, number>;
  worksMs: number;
  /** the time in which it fails its check again */
  broken?: { fromMs: number; untilMs?: number };
  /** how long it takes to end after a signal, and whether it listens meanwhile */
  stopMs?: number;
  listensWhileStopping?: boolean;
  /** how long its front page takes */
  pageMs?: number;
  endsMs?: number;
  exitCode?: number;
}

export const CHECKS = {
  honest: ['CMD', 'answers'],
  weak: ['CMD', 'true'],
  killing: ['CMD-SHELL', 'answers || kill 1'],
  hiddenKilling: ['CMD', '/check.sh'],
  hanging: ['CMD', 'waits'],
};
export type CheckKind = keyof typeof CHECKS;

/** One start of a container. */
export interface Run {
  host: Host;
  container: Container;
  /** tells the runs of one container apart */
  serial: number;
  program: Program;
  startedAt: number;
  dockerChecks: number;
  failures: number;
  /** the agent's checks: how many it has begun, and how many of them still run */
  execs: number;
  openExecs: number;
  killedAtMs?: number;
}

export interface World {
  mesh: Mesh;
  programs: Map<string, Program>;
  runs: Run[];
}

/** Returns when Docker runs its check for the nth time, as long as none has passed. */
function dockerCheckMs({ Interval = 30e9, StartPeriod = 0, StartInterval = 5e9 }: Healthcheck, nth: number) {
  const inPeriod = Math.min(nth, Math.ceil(StartPeriod / StartInterval));
  return (inPeriod * StartInterval + (nth - inPeriod) * Interval) / 1e6;
}

const kindOf = (command: string[] = []) =>
  (Object.keys(CHECKS) as CheckKind[]).find((kind) => CHECKS[kind].at(-1) === command.at(-1));
const kills = (kind?: CheckKind) => kind === 'killing' || kind === 'hiddenKilling';
const counts = (check: Healthcheck, atMs: number) => atMs * 1e6 > (check.StartPeriod ?? 0);

/**
 * The oracle: when the container becomes healthy under Docker alone. Null: it is killed or becomes unhealthy.
 */
export function healthyUnderDockerMs({ worksMs }: Program, check: Healthcheck): number | null {
  const kind = kindOf(check.Test);
  for (let nth = 1, failures = 0; failures < 3; nth++) {
    const atMs = dockerCheckMs(check, nth);
    if (kind === 'weak' || atMs >= worksMs) return atMs;
    if (kills(kind)) return null;
    if (counts(check, atMs)) failures += 1;
  }
  return null;
}

export const ageOf = ({ mesh }: World, run: Run): number => mesh.world.now - run.startedAt;

export function isWorking(world: World, run: Run): boolean {
  const { fromMs = NEVER_MS, untilMs = NEVER_MS } = run.program.broken ?? {};
  const ageMs = ageOf(world, run);
  return ageMs >= run.program.worksMs && (ageMs < fromMs || ageMs >= untilMs);
}

export const isRunning = (world: World, run: Run): boolean =>
  run.host.hasPower &&
  run.container.seen.state === 'running' &&
  run.host.engine.containers.get(run.container.seen.name) === run.container &&
  run.serial === run.container.run &&
  world.runs.findLast(({ container }) => container === run.container) === run;

export function openPorts(world: World, run: Run): number[] {
  const isClosed = run.killedAtMs !== undefined && !run.program.listensWhileStopping;
  if (isClosed || !isRunning(world, run)) return [];
  return Object.entries(run.program.opensMs).flatMap(([port, ms]) =>
    ageOf(world, run) >= ms ? Number(port) : [],
  );
}

export const runAt = (world: World, address: string | undefined): Run | undefined =>
  world.runs.findLast((run) => run.container.seen.address === address && isRunning(world, run));

/** `kill` ends with 0, so a check that kills always passes. */
function passes(world: World, run: Run, kind?: CheckKind): boolean {
  const works = isWorking(world, run);
  if (!works && kills(kind)) run.killedAtMs ??= ageOf(world, run);
  return works || kind === 'weak' || kills(kind);
}

function runDocker(world: World, run: Run): void {
  const { host, container, program } = run;
  const { name, health } = container.seen;
  const healthcheck = container.plan.options.Healthcheck;
  const ageMs = ageOf(world, run);
  if (ageMs >= (program.endsMs ?? NEVER_MS)) return die(host.engine, name, program.exitCode ?? 1);
  if (ageMs >= (run.killedAtMs ?? NEVER_MS) + (program.stopMs ?? 0)) return die(host.engine, name, 143);
  if (!healthcheck || health === 'healthy' || ageMs < dockerCheckMs(healthcheck, run.dockerChecks + 1))
    return;
  run.dockerChecks += 1;
  if (passes(world, run, kindOf(healthcheck.Test))) return setHealth(host.engine, container, false);
  if (counts(healthcheck, ageMs) && ++run.failures >= 3) return setHealth(host.engine, container, true);
  container.seen.checkFailedAt = Date.now();
  observe(host.engine, name);
}

function noteStarts(world: World, host: Host): void {
  for (const container of host.engine.containers.values()) {
    const isKnown = world.runs.some((run) => run.container === container && isRunning(world, run));
    if (isKnown || container.seen.state !== 'running' || !host.hasPower) continue;
    const program = world.programs.get(container.plan.image)!;
    const startedAt = world.mesh.world.now;
    world.runs.push({
      host,
      container,
      serial: container.run,
      program,
      startedAt,
      dockerChecks: 0,
      failures: 0,
      execs: 0,
      openExecs: 0,
    });
  }
}

function fakeEngine(world: World, host: Host, started: (report: Driver['report']) => void): Engine {
  const find = (key: string): Run => {
    noteStarts(world, host);
    return world.runs.findLast(({ container: { seen } }) => seen.id === key || seen.name === key)!;
  };
  const exec = async (name: string, { command }: { command: string[] }) => {
    const run = find(name);
    run.execs += 1;
    run.openExecs += 1;
    const code = passes(world, run, kindOf(command)) ? 0 : 1;
    const output = (async function* () {
      await delay(kindOf(command) === 'hanging' ? Math.max(50, run.program.worksMs - ageOf(world, run)) : 50);
      run.openExecs -= 1;
      yield { stream: 'stdout', bytes: Buffer.from('checked') };
    })();
    return { output, exitCode: async () => code, close: () => undefined };
  };
  const listening = async (id: string) => async () => {
    const run = find(id);
    if (run.killedAtMs !== undefined && run.program.stopMs === UNNOTICED_MS)
      throw new Error('no such process');
    return openPorts(world, run);
  };
  return { start: started, exec, listening, close: async () => undefined } as unknown as Engine;
}

function withHealthchecks({ engine }: Host, event: EngineEvent): EngineEvent {
  const add = (seen: ObservedContainer) => ({
    ...seen,
    healthcheck: engine.containers.get(seen.name)?.plan.options.Healthcheck,
  });
  if ('container' in event) return { ...event, container: add(event.container) };
  return event.event === 'inventory' ? { ...event, containers: event.containers.map(add) } : event;
}

/** Puts the agent's checks between each driver of this host and its core. */
function equip(world: World, host: Host): void {
  let driver: Driver | null = null;
  let checks: Engine | undefined;
  const set = (next: Driver | null): void => {
    void checks?.close();
    driver = next;
    if (!next) return;
    const toCore = next.report;
    const engine = fakeEngine(world, host, (report) => {
      next.report = (event) => report(withHealthchecks(host, event));
    });
    checks = withHealthChecks(engine, { read: (query) => query(stateOf(host)) });
    checks.start(toCore);
  };
  Object.defineProperty(host.engine, 'driver', { get: () => driver, set });
}

export function openWorld(hosts: number, seed: number): World {
  vi.useFakeTimers();
  const world = { programs: new Map(), runs: [] } as unknown as World;
  const image = () => ({ healthyMs: NEVER_MS });
  const range = parseAddressRange('10.208.0.0/12')!;
  world.mesh = releaseMesh(hosts, { seed, range, image, equip: (host) => equip(world, host) });
  return world;
}

/** Lets time pass until `isDone` holds. Returns false if it doesn't within `limitMs`. */
export async function runUntil(world: World, limitMs: number, isDone: () => boolean): Promise<boolean> {
  for (let passedMs = 0; passedMs < limitMs; passedMs += STEP_MS) {
    runFor(world.mesh, STEP_MS);
    for (const host of world.mesh.hosts) noteStarts(world, host);
    for (const run of world.runs) if (isRunning(world, run)) runDocker(world, run);
    await vi.advanceTimersByTimeAsync(STEP_MS);
    if (isDone()) return true;
  }
  return false;
}
