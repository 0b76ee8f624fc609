/** `npm run bench -- placement`: the auction beside best-fit on one list of tasks, and rebalancing. */
import { parseArgs } from 'node:util';
import { createFigures, type Figures } from '../figures.ts';
import { bestFit, bestScore } from './central.ts';
import {
  hostsFor,
  mostAtOnce,
  readHosts,
  readTasks,
  SEEDED_HOSTS,
  type Size,
  seededTasks,
  type Task,
} from './list.ts';
import { rebalancing } from './rebalancing.ts';
import { auction, meshOf } from './simulated.ts';
import { InputError } from './table.ts';

const USAGE = `Usage: npm run bench -- placement [flags]

  --list FILE.csv    tasks: name, cpu_milli, memory_mib, arrive_s, leave_s (empty: the task stays)
  --hosts FILE.csv   hosts: name, cpu_milli, memory_mib
  --seed N           of the simulator, and of the list if none is given (1)
  --delay-ms N       mean time of a packet between two hosts, up to 200 (5)

A missing file is made so that the tasks fill the hosts to 90 %. Without both, rebalancing is measured too.`;

const OPTIONS = {
  list: { type: 'string' },
  hosts: { type: 'string' },
  seed: { type: 'string', default: '1' },
  'delay-ms': { type: 'string', default: '5' },
  help: { type: 'boolean' },
} as const;

/** Limit of tasks times hosts. */
const MOST_PAIRS = 200_000_000;
/**
 * Limits of the simulator, in which every host reads every row. At this much work a run takes some minutes.
 */
const MOST_SIMULATED = { work: 40_000, hosts: 64 };
/** A row takes twice as long on a host that knows of this many services. */
const DOUBLING_TASKS = 500;

const say = (line: string): void => void process.stderr.write(`${line}\n`);

export async function main(args: string[]): Promise<number> {
  try {
    const figures = createFigures();
    measure(args, figures);
    for (const line of figures.lines()) process.stdout.write(`${line}\n`);
    return 0;
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    say(`bench placement: ${error.message}`);
    return 2;
  }
}

function flagsOf(args: string[]) {
  try {
    return parseArgs({ args, options: OPTIONS }).values;
  } catch (error) {
    throw new InputError(`${(error as Error).message.split(/\.\s/)[0]}; --help lists the flags`);
  }
}

function whole(flag: string, text: string, most: number): number {
  if (/^\d+$/.test(text) && Number(text) <= most) return Number(text);
  throw new InputError(`--${flag} ${text}: give a whole number from 0 to ${most}`);
}

function measure(args: string[], figures: Figures): void {
  const flags = flagsOf(args);
  if (flags.help) return void process.stdout.write(`${USAGE}\n`);
  const seed = whole('seed', flags.seed, 2 ** 32 - 1);
  const delayMs = whole('delay-ms', flags['delay-ms'], 200);
  const given = flags.list === undefined ? undefined : readTasks(flags.list);
  const hosts = flags.hosts === undefined ? (given ? hostsFor(given) : SEEDED_HOSTS) : readHosts(flags.hosts);
  compare(hosts, given ?? seededTasks(hosts, seed), seed, delayMs, figures);
  if (flags.list === undefined && flags.hosts === undefined) rebalancing(seed, delayMs, figures);
}

function compare(
  hosts: readonly Size[],
  tasks: Task[],
  seed: number,
  delayMs: number,
  figures: Figures,
): void {
  const pairs = tasks.length * hosts.length;
  const size = `${tasks.length} tasks on ${hosts.length} hosts`;
  if (pairs > MOST_PAIRS)
    throw new InputError(`${size}: tasks times hosts may be ${MOST_PAIRS} at most; give a part of them`);
  figures.add('placement.tasks', 'tasks', tasks.length);
  figures.add('placement.hosts', 'hosts', hosts.length);
  const best = bestFit(hosts, tasks);
  best.report('best-fit', figures);
  const work = pairs * (1 + mostAtOnce(tasks) / DOUBLING_TASKS);
  const isSimulated = work <= MOST_SIMULATED.work && hosts.length <= MOST_SIMULATED.hosts;
  say(
    isSimulated
      ? `placement: ${size} in the simulator`
      : `placement: ${size} are too many for the simulator, whose limits are ${MOST_SIMULATED.hosts} hosts and ${MOST_SIMULATED.work} for tasks x hosts x (1 + most tasks at once / ${DOUBLING_TASKS}); the score of the auction places them without gossip`,
  );
  const name = isSimulated ? 'auction' : 'score-without-gossip';
  const ours = isSimulated
    ? auction(meshOf(hosts, seed, delayMs), hosts, tasks, figures)
    : bestScore(hosts, tasks);
  ours.report(name, figures);
  figures.add(`placement.${name}.more-unplaced`, 'points', ours.unplaced() - best.unplaced());
}
