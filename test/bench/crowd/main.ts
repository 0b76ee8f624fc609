/**
 * `npm run bench -- crowd`: a mesh of dozens of real agents, and one of Serf. README.md has the flags and the
 * method.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { REPO } from '../../hosts/agent.ts';
import { messageOf } from '../../hosts/run.ts';
import { setUp } from '../../hosts/setup.ts';
import { createFigures } from '../figures.ts';
import { raiseLan } from './lan.ts';
import {
  type Crowd,
  change,
  countWronglyFailed,
  joinAll,
  lose,
  place,
  rest,
  start,
  upgrade,
  type Workload,
} from './phases.ts';
import { type Program, serf, shoalOf } from './programs.ts';

/** Two hosts must survive the losses, and all share one /24. */
const MIN_HOSTS = 2;
const MAX_HOSTS = 250;
const MAX_TASKS = 5_000;

const OPTIONS = {
  hosts: { type: 'string', default: '24' },
  batch: { type: 'string', default: '4' },
  tasks: { type: 'string', default: '500' },
  services: { type: 'string', default: '1' },
  step: { type: 'string', default: `${MAX_TASKS}` },
  lose: { type: 'string', default: '1,5' },
  calm: { type: 'string', default: '10' },
  other: { type: 'string' },
  'other-hosts': { type: 'string' },
  plain: { type: 'boolean' },
  limit: { type: 'string', default: '180' },
  only: { type: 'string' },
} as const;

interface Plan extends Workload {
  hosts: number;
  batch: number;
  losses: number[];
  calmMs: number;
  isTraced: boolean;
  limitMs: number;
  programs: Program[];
}

const say = (line: string): void => void process.stderr.write(`${line}\n`);

function readLosses(text: string, hosts: number): number[] {
  const losses = text.split(',').map(Number);
  const left = losses.reduce((count, lost) => count - lost, hosts);
  if (/^\d+(,\d+)*$/.test(text) && left >= MIN_HOSTS) return losses.filter((lost) => lost > 0);
  throw new Error(
    `--lose ${text}: give 0, or numbers such as 1,5 that leave ${MIN_HOSTS} of the ${hosts} hosts`,
  );
}

/** Spreads `count` hosts evenly, from the first one on, so that a loss hits both versions. */
const spreadOver = (hosts: number, count: number): Set<string> =>
  new Set(Array.from({ length: count }, (_, at) => `h${1 + Math.floor((at * hosts) / count)}`));

function readPlan(args: string[]): Plan {
  const { values } = parseArgs({ args, options: OPTIONS });
  const whole = (flag: keyof typeof OPTIONS, min: number, max: number): number => {
    const value = Number(values[flag]);
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    throw new Error(`--${flag} ${values[flag]}: give a whole number from ${min} to ${max}`);
  };
  const hosts = whole('hosts', MIN_HOSTS, MAX_HOSTS);
  const other = resolve(values.other ?? REPO);
  if (!existsSync(join(other, 'cli/shoal')))
    throw new Error(`--other ${other}: give the folder of a checkout`);
  if (values['other-hosts'] && !values.other)
    throw new Error('--other-hosts: also name a checkout with --other');
  const otherHosts = spreadOver(hosts, values['other-hosts'] ? whole('other-hosts', 0, hosts) : hosts);
  const isTraced = !values.plain;
  const shoal = shoalOf({ other, otherHosts, isTraced });
  const programs = [shoal, serf].filter(({ name }) => name === (values.only ?? name));
  if (programs.length === 0) throw new Error(`--only ${values.only}: choose shoal or serf`);
  return {
    hosts,
    batch: whole('batch', 1, MAX_HOSTS),
    tasks: whole('tasks', 0, MAX_TASKS),
    step: whole('step', 1, MAX_TASKS),
    limitMs: whole('limit', 1, 3_600) * 1000,
    services: whole('services', 1, MAX_TASKS),
    losses: readLosses(values.lose, hosts),
    calmMs: whole('calm', 0, 3_600) * 1000,
    isTraced,
    programs,
  };
}

export async function main(args: string[]): Promise<number> {
  const plan = readPlan(args);
  const ready = await setUp(say);
  if (!ready.ok) throw new Error(`this needs real hosts, but ${ready.why}`);
  let code = 0;
  for (const program of plan.programs) if (!(await measure(program, plan))) code = 1;
  return code;
}

/** False if something has failed. The hosts' folders are then kept. */
async function measure(program: Program, plan: Plan): Promise<boolean> {
  await program.prepare();
  const folder = mkdtempSync(join(tmpdir(), 'shoal-crowd-'));
  say(`crowd: starting ${plan.hosts} agents of ${program.name} in ${folder}`);
  let isClean = true;
  const crowd: Crowd = {
    program,
    lan: await raiseLan(folder, plan.hosts),
    limitMs: plan.limitMs,
    calmMs: plan.calmMs,
    isTraced: plan.isTraced,
    pids: new Map(),
    parents: new Map(),
    exited: [],
    print(name, unit, ...samples) {
      const figures = createFigures();
      for (const sample of samples) figures.add(`crowd_${name}_${plan.hosts}_${program.name}`, unit, sample);
      for (const line of figures.lines()) process.stdout.write(`${line}\n`);
    },
    complain(line) {
      isClean = false;
      say(`crowd: ${line}`);
    },
  };
  try {
    await play(crowd, plan).catch((error) => crowd.complain(messageOf(error)));
    crowd.print('exited', 'agents', crowd.exited.length);
    crowd.print('wrongly_failed', 'hosts', countWronglyFailed(crowd));
  } finally {
    await crowd.lan.close();
  }
  if (isClean) rmSync(folder, { recursive: true });
  else say(`crowd: the logs are kept in ${folder}`);
  return isClean;
}

async function play(crowd: Crowd, plan: Plan): Promise<void> {
  const tasks = crowd.program === serf ? 0 : plan.tasks;
  await start(crowd);
  if (!(await joinAll(crowd, plan.batch)) || !(await upgrade(crowd))) return;
  await rest(crowd, 'rest');
  await change(crowd);
  if (tasks > 0) {
    await place(crowd, plan);
    await rest(crowd, 'rest_with_tasks');
  }
  for (const count of plan.losses) await lose(crowd, count, tasks);
}
