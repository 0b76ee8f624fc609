/** The phases of the benchmark. Each has a time limit, and prints its figures when it ends. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { messageOf, must, until } from '../../hosts/run.ts';
import { cpuMs, cpuSeconds, kilobytes } from '../cost.ts';
import { secondsSince } from '../figures.ts';
import { specOf } from '../peers/shoal.ts';
import { keepAsking, type Sample } from './answers.ts';
import { bytesSent, countProcesses, type Host, type Lan, startOn } from './lan.ts';
import { api, countStalledVerdicts, countWork, type Program } from './programs.ts';

export interface Crowd {
  program: Program;
  lan: Lan;
  limitMs: number;
  /** the pause before the cost at rest is measured; 0 leaves that out */
  calmMs: number;
  isTraced: boolean;
  pids: Map<Host, number>;
  /** the processes that end with the agents, unless an agent is meant to end */
  parents: Map<Host, ChildProcess>;
  /** hosts whose agent has ended while they had power */
  exited: Host[];
  print(name: string, unit: string, ...samples: Sample[]): void;
  complain(line: string): void;
}

const CHANGES = 7;
const CHANGE_PAUSE_MS = 700;
const REST_MS = 10_000;
/** Pauses between two looks at an agent's file, and between two looks that cost more. */
const READ_MS = 10;
const ASK_MS = 250;

const sum = (values: number[]): number => values.reduce((total, value) => total + value, 0);

/** Returns the seconds that `work` takes, or `never` if it fails or runs out of time. */
async function timed(
  crowd: Crowd,
  what: string,
  work: (over: AbortSignal) => Promise<unknown>,
): Promise<Sample> {
  const over = new AbortController();
  const from = performance.now();
  const late = pause(crowd.limitMs, undefined, { signal: over.signal }).then(() => {
    throw new Error(`not within ${crowd.limitMs / 1000} s`);
  });
  try {
    await Promise.race([work(over.signal), late]);
    return secondsSince(from);
  } catch (error) {
    crowd.complain(`${what}: ${messageOf(error)}`);
    return 'never';
  } finally {
    over.abort();
  }
}

/**
 * Waits for one host after the other, so that only one is polled at a time. A host that does not answer is
 * asked again.
 */
async function untilAll(
  hosts: Host[],
  everyMs: number,
  signal: AbortSignal,
  isSo: (host: Host) => Promise<boolean>,
): Promise<void> {
  for (const host of hosts)
    while (!(await isSo(host).catch(() => false))) await pause(everyMs, undefined, { signal });
}

/** Returns a function that prints the processor time that each agent has used since now. */
function meterCpu({ pids, print }: Crowd, name: string): () => void {
  const before = new Map([...pids.values()].map((pid) => [pid, cpuSeconds(pid)]));
  return () => print(`${name}_cpu`, 's', ...[...before].map(([pid, used]) => cpuSeconds(pid) - used));
}

async function startAgent(crowd: Crowd, host: Host, isUpgrade = false): Promise<void> {
  const { program, lan, parents } = crowd;
  const parent = startOn(host, program.command(host, isUpgrade));
  parents.set(host, parent);
  parent.once('exit', (code, signal) => {
    if (!lan.hosts.includes(host) || parents.get(host) !== parent) return;
    crowd.exited.push(host);
    crowd.complain(`the agent of ${host.name} ended with ${signal ?? code}`);
  });
  await until(`${host.name} answers`, crowd.limitMs, () => program.ping(host).catch(() => false));
  crowd.pids.set(host, Number(await must(['pgrep', '--parent', `${parent.pid}`])));
}

export async function start(crowd: Crowd): Promise<void> {
  await Promise.all(crowd.lan.hosts.map((host) => startAgent(crowd, host)));
}

const untilAllAlive = ({ program, lan }: Crowd, over: AbortSignal): Promise<void> =>
  untilAll(lan.hosts, ASK_MS, over, async (host) => (await program.countAlive(host)) === lan.hosts.length);

/** Makes a mixed mesh by upgrading one host after the other. True if they all see each other in the end. */
export async function upgrade(crowd: Crowd): Promise<boolean> {
  const hosts = crowd.lan.hosts.filter(crowd.program.upgrades);
  if (hosts.length === 0) return true;
  const took = await timed(crowd, 'upgrading', async (over) => {
    for (const host of hosts) {
      const ended = once(crowd.parents.get(host)!, 'exit', { signal: over });
      crowd.parents.delete(host);
      process.kill(crowd.pids.get(host)!, 'SIGTERM');
      await ended;
      await startAgent(crowd, host, true);
    }
    await untilAllAlive(crowd, over);
  });
  crowd.print('upgrade', 's', took);
  return took !== 'never';
}

/** Joins all hosts through the first one, `batch` at a time. True if they all see each other in the end. */
export async function joinAll(crowd: Crowd, batch: number): Promise<boolean> {
  const { program, lan, print } = crowd;
  const [first, ...waiting] = lan.hosts;
  const joinMesh = await program.init(first!, waiting.length);
  const commands = new Map<Host, Sample>(waiting.map((host) => [host, 'never']));
  const joinOne = async (host: Host): Promise<void> => {
    const from = performance.now();
    await joinMesh(host);
    commands.set(host, secondsSince(from));
  };
  const printCpu = meterCpu(crowd, 'join');
  const took = await timed(crowd, 'joining', async (over) => {
    while (waiting.length > 0 && !over.aborted) await Promise.all(waiting.splice(0, batch).map(joinOne));
    await untilAllAlive(crowd, over);
  });
  print('join', 's', took);
  print('join_command', 's', ...commands.values());
  printCpu();
  return took !== 'never';
}

/**
 * Several hosts in turn make a change. The first host is not among them, since it has made one for the joins.
 */
export async function change(crowd: Crowd): Promise<void> {
  const { program, lan } = crowd;
  const samples: Sample[] = [];
  for (const origin of lan.hosts.slice(-CHANGES)) {
    await pause(CHANGE_PAUSE_MS);
    const knows = async (host: Host): Promise<boolean> =>
      program.noticed(host, 'changed').includes(origin.name);
    const took = await timed(crowd, 'a change', (over) => {
      // The command may return after all hosts have the change.
      program.change(origin).catch((error) => crowd.complain(messageOf(error)));
      return untilAll(lan.hosts, READ_MS, over, knows);
    });
    samples.push(took);
    if (took === 'never') break;
  }
  crowd.print('change', 's', ...samples);
}

/** Each host is one sample. */
export async function rest({ pids, print, calmMs }: Crowd, name: string): Promise<void> {
  if (calmMs === 0) return;
  await pause(calmMs);
  const before = [...pids].map(([host, pid]) => ({ host, pid, ms: cpuMs(pid), bytes: bytesSent(host) }));
  const from = performance.now();
  await pause(REST_MS);
  const seconds = secondsSince(from);
  print(`${name}_cpu`, 's/min', ...before.map(({ pid, ms }) => ((cpuMs(pid) - ms) / 1000 / seconds) * 60));
  print(`${name}_sent`, 'B/s', ...before.map(({ host, bytes }) => (bytesSent(host) - bytes) / seconds));
  print(`${name}_rss`, 'MB', ...before.map(({ pid }) => kilobytes(pid, 'Rss') / 1024));
}

const tasksOf = ({ hosts }: Lan): number[] => hosts.map((host) => countProcesses(host, 'sleep'));

/** Waits until exactly so many tasks run, and every host says so. */
async function untilRunning(lan: Lan, tasks: number, signal: AbortSignal): Promise<void> {
  while (sum(tasksOf(lan)) !== tasks) await pause(ASK_MS, undefined, { signal });
  await untilAll(lan.hosts, ASK_MS, signal, async (host) => {
    const { data } = await api(host).call('GET /services', {});
    return sum(data.map(({ running }) => running)) === tasks;
  });
}

/** Returns a function that prints the bids and starts of these hosts since now, for each of `tasks`. */
function meterWork({ isTraced, print }: Crowd, hosts: Host[], name: string, tasks: number): () => void {
  const count = (what: 'bids' | 'starts'): number => sum(hosts.map((host) => countWork(host)[what]));
  const before = { bids: count('bids'), starts: count('starts') };
  return () => {
    if (!isTraced || tasks === 0) return;
    for (const what of ['bids', 'starts'] as const)
      print(`${name}_${what}`, 'per_task', (count(what) - before[what]) / tasks);
  };
}

function sleepers(index: number, replicas: number): ServiceSpec {
  const spec = specOf(`sleepers${index}`, replicas);
  spec.TaskTemplate.ContainerSpec.Command = ['sleep', 'infinity'];
  return spec;
}

export interface Workload {
  services: number;
  /** of all services together */
  tasks: number;
  /** tasks that one deploy adds */
  step: number;
}

/** Deploys the services through the first host, and asks that host and the second one meanwhile. */
export async function place(crowd: Crowd, { services, tasks, step }: Workload): Promise<void> {
  const { lan, print } = crowd;
  const askers = await Promise.all(lan.hosts.slice(0, crowd.isTraced ? 2 : 0).map(keepAsking));
  const stalledBefore = sum(lan.hosts.map(countStalledVerdicts));
  const printWork = meterWork(crowd, lan.hosts, 'place', tasks);
  const printCpu = meterCpu(crowd, 'place');
  const took = await timed(crowd, 'placing', async (over) => {
    for (let placed = 0; placed < tasks; placed += step) {
      const total = Math.min(tasks, placed + step);
      const specs = Array.from({ length: services }, (_, at) =>
        sleepers(at, Math.floor((total + at) / services)),
      );
      await api(lan.hosts[0]!).call('POST /deploy', { body: { services: specs } });
      await untilRunning(lan, total, over);
    }
  });
  print('place', 's', took);
  print('place_share', 'tasks', ...tasksOf(lan));
  printCpu();
  print('place_rss', 'MB', ...[...crowd.pids.values()].map((pid) => kilobytes(pid, 'Rss') / 1024));
  const answers = await Promise.all(askers.map((stop) => stop()));
  printWork();
  print('place_dns', 'ms', ...answers.flatMap(({ dns }) => dns));
  print('place_status', 'ms', ...answers.flatMap(({ status }) => status));
  print('place_stalled', 'verdicts', sum(lan.hosts.map(countStalledVerdicts)) - stalledBefore);
}

/** Cuts the power of `count` hosts at once. */
export async function lose(crowd: Crowd, count: number, tasks: number): Promise<void> {
  const { program, lan, print } = crowd;
  const lost = lan.hosts.slice(-count);
  const printWork = meterWork(
    crowd,
    lan.hosts.slice(0, -count),
    `lose_${count}`,
    sum(tasksOf(lan).slice(-count)),
  );
  const earlier = new Map(lan.hosts.map((host) => [host, program.noticed(host, 'failed').length]));
  const knows = async (host: Host): Promise<boolean> => {
    const failed = program.noticed(host, 'failed').slice(earlier.get(host));
    return lost.every(({ name }) => failed.includes(name));
  };
  const found = await timed(crowd, 'finding lost hosts', async (over) => {
    await lan.powerOff(lost);
    await untilAll(lan.hosts, READ_MS, over, knows);
  });
  print(`lose_${count}_found`, 's', found);
  if (tasks === 0 || found === 'never') return;
  const replaced = await timed(crowd, 'replacing tasks', (over) => untilRunning(lan, tasks, over));
  print(`lose_${count}_replaced`, 's', replaced === 'never' ? replaced : found + replaced);
  printWork();
}

/** Counts the hosts with power that another such host has ever taken for failed. */
export function countWronglyFailed({ program, lan }: Crowd): number {
  const failed = new Set(lan.hosts.flatMap((host) => program.noticed(host, 'failed')));
  return lan.hosts.filter(({ name }) => failed.has(name)).length;
}
