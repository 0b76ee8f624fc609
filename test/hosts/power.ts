// The power of one host: a first process that holds its namespaces, and everything that runs in them. A host
// has its own PID, network, mount and UTS namespaces and its own /run and /sys. When its first process is
// killed, the kernel kills every process below it at once, containers and their shims too, and the mounts go
// with the last of them. So a loss of power is real.
import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { thawCgroups } from './cgroups.ts';
import { mountCommand } from './docker-choice.ts';
import { HEAL_MS, must, PLAIN_ENV, type Result, type RunOptions, run, until } from './run.ts';
import { type BedState, hostOf, hostStateOf, update } from './state.ts';

/** The constant address on which every host's agent answers DNS. */
export const DNS_ADDRESS = '169.254.20.10';

// The shell waits, and so reaps orphans as process 1 must. With a fresh /proc the host sees only its own
// processes. A sysfs shows the network devices of the namespace that mounts it. The machine's control groups
// move into the new one.
const INIT = `
set -e
hostname "$1"
eval "$2"
mount -t proc proc /proc
mount -t tmpfs -o mode=755 tmpfs /run
mkdir /run/lock /run/shoal /run/sys
mount -t sysfs sysfs /run/sys
mount --rbind /sys/fs/cgroup /run/sys/fs/cgroup
umount --lazy /sys
mount --move /run/sys /sys
ip link set lo up
ip address add ${DNS_ADDRESS}/32 dev lo
exec 2>/dev/null
echo up >&3
exec 3>&-
sleep infinity &
wait`;

// Prints the PID of the first process on the machine, not the one within the host.
const START_INIT = `
exec 3>&1
setsid sh -c "$0" "$@" >/dev/null </dev/null &
echo $!`;

/** Switches a host on, without its network. Returns the PID of its first process. */
export async function powerOn(state: BedState, index: number): Promise<number> {
  const host = hostOf(state, index);
  const unshare = ['unshare', '--mount', '--uts', '--net', '--pid', '--propagation', 'private'];
  const mountDocker = mountCommand(hostStateOf(state, index).docker ?? 'old');
  const init = [INIT, marker(state.name, index), host.name, mountDocker];
  // The output ends once the first process has closed it, so the host is complete when this returns.
  const started = await run([...unshare, 'sh', '-c', START_INIT, ...init]);
  const lines = started.stdout.trim().split('\n');
  if (!lines.includes('up')) throw new Error(`${host.name} did not start: ${started.stderr.trim()}`);
  const initPid = Number(lines.find((line) => line !== 'up'));
  update(state.name, index, (it) => {
    it.initPid = initPid;
  });
  return initPid;
}

/** Kills everything that runs on a host at once, and returns when nothing of it is left. */
export async function powerOff(bedName: string, { index, pid }: Init): Promise<void> {
  kill(pid, 'SIGKILL');
  thawCgroups(bedName, index);
  // The kernel lets the first process end only after all others of its namespace.
  await until(`the end of all that h${index} of bed ${bedName} ran`, HEAL_MS, () => !isRunning(pid));
}

/** The first process of a host. */
export interface Init {
  index: number;
  pid: number;
}

/** Returns the first process of a host that has power. Throws when the host is off. */
export function initPidOf(state: BedState, index: number): number {
  const { initPid } = hostStateOf(state, index);
  if (initPid !== undefined && isInit(initPid, marker(state.name, index))) return initPid;
  throw new Error(`h${index} is off: raise it first`);
}

export function isOn(state: BedState, index: number): boolean {
  const { initPid } = hostStateOf(state, index);
  return initPid !== undefined && isInit(initPid, marker(state.name, index));
}

/** Finds the first processes of all hosts of a bed by their command line, without any stored state. */
export function findInits(bedName: string): Init[] {
  const marks = pidsOnMachine().map((pid) => ({ pid, mark: markOf(pid) }));
  const found = marks.filter(({ pid, mark }) => mark.startsWith(marker(bedName, '')) && isRunning(pid));
  return found.map(({ pid, mark }) => ({ pid, index: Number(mark.split('/')[2]) }));
}

/** Runs a command inside a host to its end. */
export async function runInside(
  initPid: number,
  argv: readonly string[],
  options: RunOptions & { cwd?: string } = {},
): Promise<Result> {
  const { cwd = '/', ...rest } = options;
  return run([...enter(initPid), 'env', '-C', cwd, ...argv], rest);
}

/** Runs a command inside a host on this terminal, in folder `cwd`. Resolves with its exit code. */
export function runOnTerminal(
  initPid: number,
  argv: readonly string[],
  env: Record<string, string>,
  cwd: string,
): Promise<number> {
  return onTerminal([...enter(initPid), 'env', '-C', cwd, ...argv], env);
}

/** Runs a command on this terminal. Resolves with its exit code. */
export function onTerminal(argv: readonly string[], env: Record<string, string> = {}): Promise<number> {
  const [command = '', ...args] = argv;
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: 'inherit', env: { ...PLAIN_ENV, ...env } });
    child.on('error', reject);
    child.on('close', (code) => resolve(code ?? 1));
  });
}

export interface Service {
  argv: readonly string[];
  logFile: string;
  cwd: string;
  env: Record<string, string>;
}

// The shell is inside the host and ends at once, so the host's first process becomes the service's parent and
// reaps it.
const START_SERVICE = `
cd "$0" || exit 1
log=$1
shift
setsid "$@" >>"$log" 2>&1 </dev/null &
echo $!`;

/** Starts a process that stays inside a host even after this one ends. Returns its PID on the machine. */
export async function startInside(initPid: number, service: Service): Promise<number> {
  const { argv, logFile, cwd, env } = service;
  const shell = ['sh', '-c', START_SERVICE, cwd, logFile, ...argv];
  const pidInside = await must([...enter(initPid), ...shell], { env });
  const pid = pidsOnMachine().find((it) => runsInside(initPid, it) && pidInsideOf(it) === pidInside);
  if (pid === undefined) throw new Error(`${argv[0]} ended as soon as it was started: see ${logFile}`);
  return pid;
}

/** Returns the PID of a process in its own namespace. */
function pidInsideOf(pid: number): string | undefined {
  return /^NSpid:.*\s(\d+)$/m.exec(read(`/proc/${pid}/status`))?.[1];
}

/** True if a PID still names a process of this host. */
export function runsInside(initPid: number, pid: number): boolean {
  return isRunning(pid) && pidNamespace(pid) === pidNamespace(initPid);
}

/** True if nothing is left of a process. A dead one that was not reaped yet still holds its pid file. */
export function hasEnded(pid: number): boolean {
  return !existsSync(`/proc/${pid}`);
}

/** Sends a signal. A process that has just ended is no error. */
export function kill(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (isRunning(pid)) throw error;
  }
}

function enter(initPid: number): string[] {
  return ['nsenter', '--target', String(initPid), '--mount', '--uts', '--net', '--pid'];
}

/** Returns the word by which a host's first process is found. */
export function marker(bedName: string, index: number | ''): string {
  return `shoal-bed/${bedName}/${index}`;
}

function isInit(pid: number, mark: string): boolean {
  return markOf(pid) === mark && isRunning(pid);
}

/** Returns the mark of a first process: the word after `sh -c SCRIPT`, or the name of a virtual machine. */
function markOf(pid: number): string {
  const [program = '', option, value = '', next = ''] = read(`/proc/${pid}/cmdline`).split('\0');
  if (program.startsWith('qemu-system-') && option === '-name') return value;
  return program === 'sh' && option === '-c' ? next : '';
}

/** True if a process runs. A dead one that was not reaped yet does not. */
function isRunning(pid: number): boolean {
  const stat = read(`/proc/${pid}/stat`);
  return stat !== '' && !/\) [ZX] /.test(stat);
}

function pidsOnMachine(): number[] {
  return readdirSync('/proc')
    .filter((entry) => /^\d+$/.test(entry))
    .map(Number);
}

function pidNamespace(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/ns/pid`);
  } catch {
    return `none of ${pid}`;
  }
}

function read(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
