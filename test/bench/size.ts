/**
 * `npm run bench -- size`: the processor time of one agent for the same commands, at a usual size and at ten
 * times that size. README.md has the flags and the method.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createClient } from '../../cli/connection/client/client.ts';
import { freePorts } from '../../cli/demo/ports.ts';
import { processContainers } from '../../cli/demo/processes.ts';
import { createHost, endAgent, endAll, endHosts, type Host, on, startAgent } from '../cli/hosts.ts';
import { cpuMs } from './cost.ts';
import { createFigures } from './figures.ts';

interface Workload {
  stacks: number;
  /** in each stack */
  services: number;
  /** of each service */
  replicas: number;
}

const KINDS: Readonly<Record<string, { usual: number; workloadOf(size: number): Workload }>> = {
  services: { usual: 100, workloadOf: (services) => ({ stacks: 1, services, replicas: 1 }) },
  replicas: { usual: 200, workloadOf: (replicas) => ({ stacks: 1, services: 1, replicas }) },
  stacks: { usual: 20, workloadOf: (stacks) => ({ stacks, services: 2, replicas: 1 }) },
};

const FACTOR = 10;
const MAX_USUAL = 500;
const ROUNDS = 3;
const LIMIT_MS = 900_000;
const LOOK_EVERY_MS = 500;
/** The time that an agent gets to finish its work after the tasks run. */
const AFTERMATH_MS = 5_000;
const SERVICE = 'stack1_app1';

const say = (line: string): void => void process.stderr.write(`${line}\n`);

export async function main(args: string[]): Promise<number> {
  const { values } = parseArgs({ args, options: { only: { type: 'string' }, usual: { type: 'string' } } });
  const kinds = Object.entries(KINDS).filter(([name]) => name === (values.only ?? name));
  if (kinds.length === 0)
    throw new Error(`--only ${values.only}: choose one of ${Object.keys(KINDS).join(', ')}`);
  const given = values.usual === undefined ? undefined : Number(values.usual);
  if (given !== undefined && !(Number.isInteger(given) && given >= 1 && given <= MAX_USUAL))
    throw new Error(`--usual ${values.usual}: give a whole number from 1 to ${MAX_USUAL}`);
  process.env['SHOAL_MONITOR'] = '0';
  try {
    for (const [kind, { usual, workloadOf }] of kinds) {
      const size = given ?? usual;
      const small = await measure(`${size}-${kind}`, workloadOf(size));
      const large = await measure(`${FACTOR * size}-${kind}`, workloadOf(FACTOR * size));
      print(kind, size, small, large);
    }
  } finally {
    await endAll();
  }
  return 0;
}

/** The agent's processor time in ms, by what it was asked to do. */
type Samples = Map<string, number[]>;

function print(kind: string, size: number, small: Samples, large: Samples): void {
  const figures = createFigures();
  for (const [step, samples] of small) {
    const [few, many] = [size, FACTOR * size].map((count) => `size_${step}_${count}_${kind}`);
    for (const ms of samples) figures.add(few!, 'ms', ms);
    for (const ms of large.get(step) ?? []) figures.add(many!, 'ms', ms);
    figures.add(`size_${step}_growth_${kind}`, 'ratio', figures.median(many!) / figures.median(few!));
  }
  for (const line of figures.lines()) process.stdout.write(`${line}\n`);
}

async function measure(name: string, workload: Workload): Promise<Samples> {
  say(`size: ${name}`);
  const host = await createHost(`with-${name}`);
  const [dnsPort] = await freePorts(1);
  const flags = ['--socket', host.socket, '--network', 'none', '--dns', `127.0.0.1:${dnsPort}`];
  const agent = await startAgent(host, flags);
  const samples: Samples = new Map();
  const meter = async (step: string, work: () => Promise<void>): Promise<void> => {
    const before = cpuMs(agent.pid!);
    await work();
    samples.set(step, [...(samples.get(step) ?? []), cpuMs(agent.pid!) - before]);
  };
  await tell(host, 'init');
  const file = writeComposeFile(host, workload);
  await meter('start', async () => {
    for (let at = 1; at <= workload.stacks; at++) await tell(host, 'deploy', '-d', '-f', file, `stack${at}`);
    await untilAllRun(host, workload);
  });
  const commands = [
    ['deploy', '-f', file, 'stack1'],
    ['ps'],
    ['status'],
    ['logs', SERVICE],
    ['events'],
    ['why', SERVICE],
  ];
  for (const args of commands)
    for (let round = 0; round < ROUNDS; round++) await meter(args[0]!, () => tell(host, ...args));
  await endAgent(agent, 'SIGTERM');
  const again = await startAgent(host, flags);
  await untilAllRun(host, workload);
  samples.set('restart', [cpuMs(again.pid!)]);
  await endHosts();
  return samples;
}

function writeComposeFile({ dir }: Host, { services, replicas }: Workload): string {
  const file = join(dir, 'compose.yml');
  const command = ['sh', '-c', 'echo started; exec sleep infinity'];
  const service = { image: 'app', pull_policy: 'never', command, deploy: { replicas } };
  const named = Array.from({ length: services }, (_, at) => [`app${at + 1}`, service]);
  writeFileSync(file, JSON.stringify({ services: Object.fromEntries(named) }));
  return file;
}

async function tell(host: Host, ...args: string[]): Promise<void> {
  const { code, out, err } = await on(host, ...args);
  // `status` also fails for a problem such as a busy machine, which it then prints.
  const hasAnswered = code === 0 || (args[0] === 'status' && out !== '');
  if (!hasAnswered) throw new Error(`shoal ${args[0]} on ${host.name}: ${err.trim()}`);
}

/** Asks the agent only once the processes are there, since each answer costs it time. */
async function untilAllRun(host: Host, { stacks, services, replicas }: Workload): Promise<void> {
  const tasks = stacks * services * replicas;
  const doAllRun = async (): Promise<boolean> => {
    if (processContainers(join(host.dir, 'data')).length < tasks) return false;
    const { data } = await createClient(host.socket).call('GET /services', {});
    return data.reduce((sum, { running }) => sum + running, 0) === tasks;
  };
  const end = performance.now() + LIMIT_MS;
  while (!(await doAllRun())) {
    if (performance.now() > end) throw new Error(`${tasks} tasks did not run within ${LIMIT_MS / 1000} s`);
    await pause(LOOK_EVERY_MS);
  }
  await pause(AFTERMATH_MS);
}
