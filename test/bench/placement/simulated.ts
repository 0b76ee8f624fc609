/**
 * Plays a list on the real cores of the simulator. Each task is a service with one replica, given to the
 * hosts in turn.
 */
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { slotOf } from '../../../protocol/base/slot.ts';
import { isEverybodyHeard, liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { serviceIdOf } from '../../../protocol/model/services/read.ts';
import { CLAIM_PHASE } from '../../../protocol/rows/records/claim.ts';
import { entriesOf } from '../../../protocol/rows/records/table.ts';
import { createMesh, type Mesh, runFor, runUntilTrue, stateOf } from '../../../sim/mesh/mesh.ts';
import type { Figures } from '../figures.ts';
import { createLedger, type Ledger } from './ledger.ts';
import { type Happening, happeningsOf, type Size, type Task } from './list.ts';

/** Commands follow each other no faster than this. */
const COMMAND_MS = 5;
/**
 * Tasks that arrive within this time of each other keep their distance. A longer pause lasts only until the
 * auctions are over.
 */
const BURST_S = 1;
const LIMIT_MS = 30_000;
const LOOK_MS = 25;

export const reservationsOf = ({ cpuMilli, memoryMib }: Size): { memoryBytes: number; nanoCpus: number } => ({
  memoryBytes: memoryMib * 2 ** 20,
  nanoCpus: cpuMilli * 1e6,
});

export function specOf(Name: string, size: Size): ServiceSpec {
  const { memoryBytes: MemoryBytes, nanoCpus: NanoCPUs } = reservationsOf(size);
  return {
    Name,
    TaskTemplate: {
      ContainerSpec: { Image: 'web:1' },
      Resources: { Reservations: { MemoryBytes, NanoCPUs } },
    },
  };
}

/**
 * Makes a mesh whose hosts know each other. A packet takes half of `delayMs`, and a random time with the same
 * mean.
 */
export function meshOf(hosts: readonly Size[], seed: number, delayMs: number): Mesh {
  const mesh = createMesh({ hosts: hosts.length, seed });
  Object.assign(mesh.net.paths, { delayMs: delayMs / 2, jitterMs: delayMs / 2 });
  for (const [at, { engine }] of mesh.hosts.entries()) Object.assign(engine.info, reservationsOf(hosts[at]!));
  const isFormed = (): boolean =>
    mesh.hosts
      .map(stateOf)
      .every((state) => isEverybodyHeard(state) && liveHosts(state).length === hosts.length);
  runUntilTrue(mesh, 4 * LIMIT_MS, isFormed, () => 'the hosts find each other');
  runFor(mesh, 3_000);
  return mesh;
}

interface Run {
  mesh: Mesh;
  ledger: Ledger;
  figures: Figures;
  names: Map<Task, string>;
  /** tasks whose auctions are not over, and when they arrived */
  open: Map<Task, number>;
  turn: number;
}

export function auction(
  mesh: Mesh,
  hosts: readonly Size[],
  tasks: readonly Task[],
  figures: Figures,
): Ledger {
  const run: Run = { mesh, ledger: createLedger(hosts), figures, names: new Map(), open: new Map(), turn: 0 };
  let last: Happening | undefined;
  let leaving: Task[] = [];
  for (const next of happeningsOf(tasks)) {
    if (!next.isArrival) {
      finishAuctions(run);
      leaving.push(next.task);
      continue;
    }
    remove(run, leaving);
    leaving = [];
    const pauseS = next.atS - (last?.atS ?? 0);
    if (pauseS >= BURST_S) finishAuctions(run);
    else if (run.open.size > 0) wait(run, Math.max(COMMAND_MS, 1_000 * pauseS));
    arrive(run, next.task);
    last = next;
  }
  finishAuctions(run);
  return run.ledger;
}

function give(run: Run, what: Command): void {
  const host = run.mesh.hosts[run.turn++ % run.mesh.hosts.length]!;
  host.agent?.loop.command(what, (result) => {
    if (!result.ok) throw new Error(`${host.name} refuses ${what.command}: ${result.failure.message}`);
  });
}

function arrive(run: Run, task: Task): void {
  const name = `task-${run.turn}`;
  run.names.set(task, name);
  run.open.set(task, run.mesh.world.now);
  give(run, { command: 'deploy', stack: null, services: [specOf(name, task)] });
}

/**
 * Removes the services of these tasks, and waits until all hosts know. Otherwise a later task might not get
 * their room.
 */
function remove(run: Run, tasks: readonly Task[]): void {
  const services = tasks.flatMap((task) => run.names.get(task) ?? []);
  if (services.length === 0) return;
  const untilAll = (isKnown: boolean): void => {
    const isSo = (): boolean =>
      run.mesh.hosts.every((host) =>
        services.every((name) => (serviceIdOf(stateOf(host).table, name) !== undefined) === isKnown),
      );
    runUntilTrue(run.mesh, LIMIT_MS, isSo, () => `all hosts learn of ${services[0]}`);
  };
  untilAll(true);
  give(run, { command: 'removeServices', services });
  untilAll(false);
  for (const task of tasks) {
    run.ledger.free(task);
    run.names.delete(task);
  }
}

/**
 * Waits until each task has a host, or no host has room for it. Such a task is dropped, as best-fit drops it.
 */
function finishAuctions(run: Run): void {
  const { ledger, open, mesh } = run;
  const endAt = mesh.world.now + LIMIT_MS;
  const mayBePlaced = (task: Task): boolean => ledger.hosts.some((_, host) => ledger.fits(task, host));
  while (mesh.world.now < endAt && [...open.keys()].some(mayBePlaced)) wait(run, LOOK_MS);
  const dropped = [...open.keys()];
  open.clear();
  for (const task of dropped) ledger.book(task, -1);
  remove(run, dropped);
}

/** Lets time pass, and books the tasks that hosts have won meanwhile. */
function wait({ mesh, ledger, open, names, figures }: Run, ms: number): void {
  runFor(mesh, ms);
  const states = mesh.hosts.map(stateOf);
  for (const [task, since] of open) {
    const host = states.findIndex(({ table, self }) => {
      const id = serviceIdOf(table, names.get(task) ?? '');
      const claims = id === undefined ? [] : entriesOf(table, 'claim', slotOf(id, 1));
      return claims.some(({ row, body }) => row.origin === self && body.run >= CLAIM_PHASE.started);
    });
    if (host < 0 || !ledger.fits(task, host)) continue;
    ledger.book(task, host);
    open.delete(task);
    figures.add('placement.auction.won-after', 'ms', mesh.world.now - since);
  }
}
