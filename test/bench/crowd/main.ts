/** `npm run bench -- crowd`: a mesh of dozens of real agents, and one of Serf. README.md has the flags and the method. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '../../hosts/run.ts';
import { setUp } from '../../hosts/setup.ts';
import { createFigures } from '../figures.ts';
import { raiseLan } from './lan.ts';
import { type Crowd, change, countWronglyFailed, joinAll, lose, place, rest, start } from './phases.ts';
import { type Program, serf, shoal } from './programs.ts';

/** Two hosts must survive the losses, and all share one /24. */
const MIN_HOSTS = 8;
const MAX_HOSTS = 250;
const MAX_TASKS = 5_000;

const OPTIONS = {
  hosts: { type: 'string', default: '24' },
  batch: { type: 'string', default: '4' },
  tasks: { type: 'string', default: '500' },
  step: { type: 'string', default: '500' },
  limit: { type: 'string', default: '180' },
  only: { type: 'string' },
} as const;

interface Plan {
  hosts: number;
  batch: number;
  tasks: number;
  step: number;
  limitMs: number;
  programs: Program[];
}

const say = (line: string): void => void process.stderr.write(`${line}\n`);

function readPlan(args: string[]): Plan {
  const { values } = parseArgs({ args, options: OPTIONS });
  const whole = (flag: keyof typeof OPTIONS, min: number, max: number): number => {
    const value = Number(values[flag]);
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    throw new Error(`--${flag} ${values[flag]}: give a whole number from ${min} to ${max}`);
  };
  const programs = [shoal, serf].filter(({ name }) => name === (values.only ?? name));
  if (programs.length === 0) throw new Error(`--only ${values.only}: choose shoal or serf`);
  return {
    hosts: whole('hosts', MIN_HOSTS, MAX_HOSTS),
    batch: whole('batch', 1, MAX_HOSTS),
    tasks: whole('tasks', 0, MAX_TASKS),
    step: whole('step', 1, MAX_TASKS),
    limitMs: whole('limit', 1, 3_600) * 1000,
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
    pids: new Map(),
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
  const tasks = crowd.program === shoal ? plan.tasks : 0;
  await start(crowd);
  if (!(await joinAll(crowd, plan.batch))) return;
  await rest(crowd, 'rest');
  await change(crowd);
  if (tasks > 0) {
    await place(crowd, tasks, plan.step);
    await rest(crowd, 'rest_with_tasks');
  }
  await lose(crowd, 1, tasks);
  await lose(crowd, 5, tasks);
}
