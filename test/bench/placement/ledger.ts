/** Books which host has which task, and makes the figures of one way to place them. */
import type { Figures } from '../figures.ts';
import { add, fullness, type Size, sumOf, type Task } from './list.ts';

export interface Ledger {
  hosts: readonly Size[];
  used: Size[];
  /** tasks on each host */
  counts: number[];
  /** `host`: its index; -1: no host has taken the task, which is then dropped */
  book(task: Task, host: number): void;
  free(task: Task): void;
  fits(task: Task, host: number): boolean;
  /** Returns the share of tasks that were not placed, in per cent. */
  unplaced(): number;
  report(name: string, figures: Figures): void;
}

/**
 * The worst host is judged over all moments at which the mesh is this close to its peak, since a single
 * moment is a matter of luck.
 */
const NEAR_PEAK = 0.01;

const meanOf = (values: number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);
const largestOf = (values: number[]): number => values.reduce((most, value) => Math.max(most, value), 0);

export function createLedger(hosts: readonly Size[]): Ledger {
  const used = hosts.map(() => sumOf([]));
  const [all, total] = [sumOf(hosts), sumOf([])];
  const counts = hosts.map(() => 0);
  const places = new Map<Task, number>();
  const count = { arrived: 0, unplaced: 0 };
  /**
   * after each task that was placed: how full the mesh was, and its fullest host beside the mean of all hosts
   */
  const moments: { full: number; overMean: number }[] = [];
  const noteMoment = (): void => {
    const loads = used.map((one, at) => fullness(one, hosts[at]!));
    const mean = meanOf(loads);
    moments.push({
      full: fullness(total, all),
      overMean: mean > 0 ? Math.max(0, largestOf(loads) / mean - 1) : 0,
    });
  };
  const unplaced = (): number => (100 * count.unplaced) / count.arrived;
  return {
    hosts,
    used,
    counts,
    unplaced,
    book: (task, host) => {
      count.arrived++;
      if (host < 0) return void count.unplaced++;
      places.set(task, host);
      counts[host]!++;
      for (const sum of [used[host]!, total]) add(sum, task);
      noteMoment();
    },
    free: (task) => {
      const host = places.get(task);
      if (host === undefined) return;
      counts[host]!--;
      for (const sum of [used[host]!, total]) add(sum, task, -1);
      places.delete(task);
    },
    fits: ({ cpuMilli, memoryMib }, host) =>
      used[host]!.cpuMilli + cpuMilli <= hosts[host]!.cpuMilli &&
      used[host]!.memoryMib + memoryMib <= hosts[host]!.memoryMib,
    report: (name, figures) => {
      const peak = largestOf(moments.map(({ full }) => full));
      const near = moments.filter(({ full }) => full >= peak - NEAR_PEAK);
      figures.add(`placement.${name}.unplaced`, '%', unplaced());
      figures.add(`placement.${name}.peak-full`, '%', 100 * peak);
      figures.add(
        `placement.${name}.worst-over-mean`,
        '%',
        100 * meanOf(near.map(({ overMean }) => overMean)),
      );
    },
  };
}
