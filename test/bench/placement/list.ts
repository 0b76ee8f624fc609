/** The tasks and hosts of a run: read from files, or made from a seed. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { readTextFile, TextFileError } from '../../../cli/base/text/text-file.ts';
import { createRandom, type Random, randomFraction } from '../../../protocol/base/random.ts';
import { InputError, readNumber, readTable } from './table.ts';

export interface Size {
  cpuMilli: number;
  memoryMib: number;
}

export interface Task extends Size {
  arriveS: number;
  /** infinite if the task stays */
  leaveS: number;
}

const MOST_BYTES = 32 * 2 ** 20;
/** Bytes and billionths of processors must stay whole numbers. */
const LARGEST_SIZE = 1e9;

type Cell = (column: string, empty?: number) => number;

function readFile<T extends Size>(
  file: string,
  columns: string[],
  read: (cell: Cell, line: number) => T,
): T[] {
  // npm changes to the repository's folder, and tells the caller's by INIT_CWD.
  const path = resolve(process.env.INIT_CWD ?? '', file);
  try {
    if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) > MOST_BYTES)
      throw new InputError(`larger than the limit of ${MOST_BYTES / 2 ** 20} MiB; give a part of it`);
    const { rows, separator } = readTable(readTextFile(path), columns);
    if (rows.length === 0) throw new InputError('there is no row below the header');
    return rows.map(({ line, cells }) => {
      if (/^((grand |sub)?total|sum|summe|gesamt):?$/i.test(cells[0] ?? ''))
        throw new InputError(
          `line ${line}: '${cells[0]}' looks like a row of sums; remove it, or give it another name`,
        );
      const found = read((column, empty) => {
        const cell = cells[columns.indexOf(column)] ?? '';
        return cell === '' && empty !== undefined
          ? empty
          : readNumber(cell, separator, `line ${line}, ${column}`);
      }, line);
      if (Math.max(found.cpuMilli, found.memoryMib) > LARGEST_SIZE)
        throw new InputError(
          `line ${line}: a size is above ${LARGEST_SIZE}; give thousandths of processors and MiB`,
        );
      return found;
    });
  } catch (error) {
    if (!(error instanceof InputError || error instanceof TextFileError)) throw error;
    const where = error instanceof TextFileError && error.line > 0 ? `line ${error.line}: ` : '';
    throw new InputError(`${file}: ${where}${error.message}`);
  }
}

const sizeOf = (cell: Cell): Size => ({
  cpuMilli: Math.ceil(cell('cpu_milli')),
  memoryMib: Math.ceil(cell('memory_mib')),
});

export const readTasks = (file: string): Task[] =>
  readFile(file, ['name', 'cpu_milli', 'memory_mib', 'arrive_s', 'leave_s'], (cell, line) => {
    const task = {
      ...sizeOf(cell),
      arriveS: cell('arrive_s'),
      leaveS: cell('leave_s', Number.POSITIVE_INFINITY),
    };
    if (task.leaveS >= task.arriveS) return task;
    throw new InputError(`line ${line}: leave_s is before arrive_s; leave it empty if the task stays`);
  });

export const readHosts = (file: string): Size[] =>
  readFile(file, ['name', 'cpu_milli', 'memory_mib'], (cell, line) => {
    const host = sizeOf(cell);
    if (host.cpuMilli > 0 && host.memoryMib > 0) return host;
    throw new InputError(`line ${line}: a host needs cpu_milli and memory_mib above 0`);
  });

export const sumOf = (sizes: readonly Size[]): Size => ({
  cpuMilli: sizes.reduce((sum, { cpuMilli }) => sum + cpuMilli, 0),
  memoryMib: sizes.reduce((sum, { memoryMib }) => sum + memoryMib, 0),
});

export function add(to: Size, { cpuMilli, memoryMib }: Size, times = 1): void {
  to.cpuMilli += times * cpuMilli;
  to.memoryMib += times * memoryMib;
}

/** The larger one of the two shares. */
export const fullness = (used: Size, all: Size): number =>
  Math.max(used.cpuMilli / all.cpuMilli, used.memoryMib / all.memoryMib);

export interface Happening {
  atS: number;
  task: Task;
  isArrival: boolean;
}

/**
 * Lists arrivals and departures by time. Tasks leave before others arrive at the same time, but after they
 * have arrived themselves.
 */
export function happeningsOf(tasks: readonly Task[]): Happening[] {
  const rank = ({ task, isArrival }: Happening): number =>
    isArrival ? 1 : task.leaveS === task.arriveS ? 2 : 0;
  return tasks
    .flatMap((task) => [
      { atS: task.arriveS, task, isArrival: true },
      { atS: task.leaveS, task, isArrival: false },
    ])
    .filter(({ atS }) => Number.isFinite(atS))
    .sort((a, b) => a.atS - b.atS || rank(a) - rank(b));
}

export function mostAtOnce(tasks: readonly Task[]): number {
  let [now, most] = [0, 0];
  for (const { isArrival } of happeningsOf(tasks)) {
    now += isArrival ? 1 : -1;
    most = Math.max(most, now);
  }
  return most;
}

const FULL = 0.9;
const HOSTS = 10;
export const SEEDED_HOSTS: readonly Size[] = [8, 8, 8, 16, 16, 16, 16, 16, 32, 32].map((cpus) => ({
  cpuMilli: cpus * 1_000,
  memoryMib: cpus * 4_096,
}));

/**
 * Makes up to ten equal hosts that the list fills to 90 % at its peak. Each has room for the largest task.
 */
export function hostsFor(tasks: readonly Task[]): Size[] {
  const [now, peak, largest] = [sumOf([]), sumOf([]), { cpuMilli: 1, memoryMib: 1 }];
  for (const { task, isArrival } of happeningsOf(tasks)) {
    add(now, task, isArrival ? 1 : -1);
    for (const part of ['cpuMilli', 'memoryMib'] as const) {
      peak[part] = Math.max(peak[part], now[part]);
      largest[part] = Math.max(largest[part], task[part]);
    }
  }
  const count = Math.max(1, Math.min(HOSTS, Math.floor(fullness(peak, largest) / FULL)));
  const each = (part: keyof Size): number => Math.max(largest[part], Math.ceil(peak[part] / FULL / count));
  return Array.from({ length: count }, () => ({ cpuMilli: each('cpuMilli'), memoryMib: each('memoryMib') }));
}

/** After the hosts are full, so many more tasks arrive. */
const TURNOVER = 400;
const MOST_SEEDED = 50_000;

/**
 * Makes tasks that fill the hosts to 90 %. From then on, random ones leave before another one would fill them
 * further.
 */
export function seededTasks(hosts: readonly Size[], seed: number): Task[] {
  const random = createRandom(seed);
  const [all, used] = [sumOf(hosts), sumOf([])];
  const tasks: Task[] = [];
  const staying: Task[] = [];
  let atS = 0;
  for (let more = TURNOVER; more > 0 && tasks.length < MOST_SEEDED;) {
    // Tasks take up to a quarter of an average host, and a third of them come in bursts.
    const share = oneOf(random, [1, 2, 2, 4, 4, 8, 8, 16, 32]) / 128 / hosts.length;
    const memoryMib = Math.ceil(all.memoryMib * share * oneOf(random, [0.25, 0.5, 1, 1, 2]));
    atS += oneOf(random, [0, 30, 300]);
    const task = {
      cpuMilli: Math.ceil(all.cpuMilli * share),
      memoryMib,
      arriveS: atS,
      leaveS: Number.POSITIVE_INFINITY,
    };
    add(used, task);
    if (more < TURNOVER || fullness(used, all) > FULL) more--;
    while (fullness(used, all) > FULL) {
      const [leaving] = staying.splice(Math.floor(randomFraction(random) * staying.length), 1) as [Task];
      leaving.leaveS = atS;
      add(used, leaving, -1);
    }
    tasks.push(task);
    staying.push(task);
  }
  return tasks;
}

const oneOf = (random: Random, values: number[]): number =>
  values[Math.floor(randomFraction(random) * values.length)]!;
