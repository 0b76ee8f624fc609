/** Measures how tasks move to a host that joins, and to one that keeps failing. */
import { running } from '../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../sim/machine/host.ts';
import { addHost, deploy, type Mesh, runFor, serviceSpec } from '../../../sim/mesh/mesh.ts';
import type { Figures } from '../figures.ts';
import { meshOf } from './simulated.ts';

const REPLICAS = [30, 12, 6, 4, 2, 2, 2, 2];
const TASKS = REPLICAS.reduce((sum, count) => sum + count);
const HOST = { cpuMilli: 4_000, memoryMib: 8_192 };
/**
 * Hosts are watched this long after each event. The quiet hours between the events of the day are left out.
 */
const WATCH_S = 90;
const FAILURES = 4;

export function rebalancing(seed: number, delayMs: number, figures: Figures): void {
  const mesh = meshOf(Array(4).fill(HOST), seed, delayMs);
  deploy(mesh, mesh.hosts[0]!, ...REPLICAS.map((count, at) => serviceSpec(`web${at}`, count)));
  runFor(mesh, 10_000);
  const host = addHost(mesh);
  const joined = watch(mesh, host);
  figures.add('rebalance.join.has-share-after', 's', joined.shareAfterS);
  figures.add('rebalance.join.moves', 'per-task', joined.moves / TASKS);
  figures.add(
    'rebalance.join.worst-over-mean',
    '%',
    100 * (Math.max(...mesh.hosts.map(tasksOn)) / (TASKS / 5) - 1),
  );
  let moves = 0;
  // Each failure also moves the tasks of that host, but nothing could prevent that, so only moves back to it
  // count.
  for (let time = 0; time < FAILURES; time++) {
    const failing = mesh.hosts[1]!;
    cutPower(failing);
    runFor(mesh, 30_000);
    boot(failing);
    const back = watch(mesh, failing);
    if (time === 0) figures.add('rebalance.return.has-share-after', 's', back.shareAfterS);
    moves += back.moves;
  }
  figures.add('rebalance.host-keeps-failing.moves', 'per-task-and-day', moves / TASKS);
}

const tasksOn = ({ engine }: Host): number => running(engine).length;
const starts = ({ hosts }: Mesh): number => hosts.reduce((sum, { engine }) => sum + engine.started.length, 0);

/** The host has its share once it runs 90 % of the mean, and no task runs twice any more. */
function watch(mesh: Mesh, host: Host): { shareAfterS: number | 'never'; moves: number } {
  const before = starts(mesh);
  let shareAfterS: number | 'never' = 'never';
  for (let seconds = 1; seconds <= WATCH_S; seconds++) {
    runFor(mesh, 1_000);
    const all = mesh.hosts.reduce((sum, one) => sum + tasksOn(one), 0);
    if (shareAfterS === 'never' && all === TASKS && tasksOn(host) >= (0.9 * TASKS) / mesh.hosts.length)
      shareAfterS = seconds;
  }
  return { shareAfterS, moves: starts(mesh) - before };
}
