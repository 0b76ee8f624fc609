/**
 * Hosts without Docker: bare namespaces on a bridge that leads nowhere else. They end with this process,
 * however that ends.
 */
import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { must, PLAIN_ENV } from '../../hosts/run.ts';

export interface Host {
  name: string;
  address: string;
  dir: string;
  logFile: string;
  /** the process that keeps the namespaces */
  holder: ChildProcess;
}

export interface Lan {
  /** the hosts that have power */
  hosts: Host[];
  powerOff(lost: Host[]): Promise<void>;
  close(): Promise<void>;
}

/** Each host has its own /proc, since the process engine reads all processes that it can see. */
async function openNamespaces(): Promise<ChildProcess> {
  const flags = ['--net', '--pid', '--mount-proc', '--kill-child'];
  const holder = spawn('unshare', [...flags, 'sh', '-c', 'echo; exec cat']);
  await once(holder.stdout, 'data', { signal: AbortSignal.timeout(10_000) });
  return holder;
}

async function closeNamespaces(holder: ChildProcess): Promise<void> {
  const ended = once(holder, 'exit');
  holder.stdin?.end();
  await ended;
}

const ip = ({ pid }: ChildProcess, lines: string[]): Promise<string> =>
  must(['nsenter', '--target', `${pid}`, '--net', 'ip', '-batch', '-'], { input: `${lines.join('\n')}\n` });

export async function raiseLan(folder: string, size: number): Promise<Lan> {
  const bridge = await openNamespaces();
  await ip(bridge, ['link add lan up type bridge mcast_snooping 0']);
  const lan: Lan = {
    hosts: [],
    async powerOff(lost) {
      lan.hosts = lan.hosts.filter((host) => !lost.includes(host));
      // The links go first, so that no kernel tells the others of closed connections.
      const cuts = lost.map(({ name }) => `link set ${name} down`);
      await ip(bridge, cuts);
      await Promise.all(lost.map(({ holder }) => closeNamespaces(holder)));
    },
    async close() {
      await lan.powerOff(lan.hosts);
      await closeNamespaces(bridge);
    },
  };
  for (let index = 1; index <= size; index++) lan.hosts.push(await addHost(bridge, folder, index));
  return lan;
}

async function addHost(bridge: ChildProcess, folder: string, index: number): Promise<Host> {
  const name = `h${index}`;
  const address = `10.0.0.${index}`;
  const dir = join(folder, name);
  mkdirSync(dir);
  const holder = await openNamespaces();
  await ip(bridge, [`link add ${name} master lan up type veth peer name eth0 netns ${holder.pid}`]);
  await ip(holder, [
    'link set lo up',
    // Without IPv6, the kernel sends nothing that would count as the agent's traffic.
    'link set eth0 addrgenmode none',
    `address add ${address}/24 dev eth0`,
    'link set eth0 up',
    'route add default dev eth0',
  ]);
  return { name, address, dir, logFile: join(dir, 'agent.log'), holder };
}

const entryOf = ({ holder: { pid } }: Host): string[] => [
  `--target=${pid}`,
  '--net',
  '--mount',
  `--pid=/proc/${pid}/ns/pid_for_children`,
];

export const runOn = (host: Host, argv: string[]): Promise<string> =>
  must(['nsenter', ...entryOf(host), ...argv]);

export const pipeFrom = (host: Host, argv: string[]): ChildProcessWithoutNullStreams =>
  spawn('nsenter', [...entryOf(host), ...argv], { detached: true, env: PLAIN_ENV });

/** Returns the parent of the program, which ends as the program does. */
export function startOn(host: Host, argv: string[]): ChildProcess {
  const log = openSync(host.logFile, 'a');
  const parent = spawn('nsenter', [...entryOf(host), ...argv], {
    // Linux shares the processors among sessions, so each host gets its own.
    detached: true,
    env: PLAIN_ENV,
    stdio: ['ignore', log, log],
  });
  closeSync(log);
  return parent;
}

export function countProcesses({ holder }: Host, program: string): number {
  const proc = join('/proc', `${holder.pid}`, 'root', 'proc');
  const pids = readdirSync(proc).filter((name) => /^\d+$/.test(name));
  // A process that has ended keeps its name until it is reaped, but not its command line.
  const commands = pids.map((pid) => tryOr('', () => readFileSync(`${proc}/${pid}/cmdline`, 'utf8')));
  return commands.filter((command) => command.split('\0')[0]?.endsWith(`/${program}`)).length;
}

export function bytesSent({ holder }: Host): number {
  const counters = /eth0: *(.*)/.exec(readFileSync(`/proc/${holder.pid}/net/dev`, 'utf8'))?.[1];
  return Number(counters?.split(/ +/)[8]);
}
