/** Places many tasks on hosts that are charged for their work, and prints what that costs. */
import { running } from '../engine/engine.ts';
import { cutPower } from '../machine/host.ts';
import { type Costs, countCosts } from '../run/costs.ts';
import { createCrowd, deployCounted, type Stack } from '../run/overload.ts';
import { say } from './show.ts';

export interface Placing extends Stack {
  hosts: number;
  /** each host has a core divided by this number */
  slowdown: number;
  /** the number of hosts that lose power once all tasks run */
  lost: number;
}

/** Returns true if each task runs once in the end. */
export function runPlacing({ hosts, slowdown, lost, services, replicas }: Placing): boolean {
  const mesh = createCrowd({ seed: 1, shares: Array.from({ length: hosts }, () => 1 / slowdown) });
  say(`deploy of ${services} x ${replicas} tasks on ${hosts} hosts, each with 1/${slowdown} of a core`);
  const placing = deployCounted(mesh, 'shop', { services, replicas, hasOwnImages: true });
  showCosts(placing);
  if (lost === 0 || !placing.isPlaced) return placing.isPlaced;
  const victims = mesh.hosts.slice(-lost);
  const tasks = victims.flatMap(({ engine }) => running(engine)).length;
  for (const host of victims) cutPower(host);
  say(`loss of ${lost} of the hosts, with ${tasks} tasks`);
  const healing = countCosts(mesh, tasks);
  showCosts(healing);
  return healing.isPlaced;
}

function showCosts(costs: Costs): void {
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
  const perTask = (count: number): string =>
    `${count} (${(count / Math.max(1, costs.tasks)).toFixed(2)} a task)`;
  say(`  result            ${costs.isPlaced ? 'placed' : 'NOT PLACED'} after ${seconds(costs.tookMs)}`);
  say(`  bids              ${perTask(costs.bids)}`);
  say(`  starts            ${perTask(costs.starts)}`);
  say(`  work              ${seconds(costs.workMs)} of a whole core`);
  say(`  repaired rows     ${costs.repairedRows} of ${costs.receivedRows}`);
  say(`  longest turn      ${seconds(costs.longestTurnMs)}`);
  say(`  stalled verdicts  ${costs.stalledVerdicts}`);
}
