// A bed of virtual machines with Debian 13: their own kernel, systemd, cgroup v2, AppArmor, WireGuard and
// page cache. They begin as new servers, by default without Docker, and get all else from the bed's laptop,
// as a user's do.
import { join } from 'node:path';
import { REPO } from '../agent.ts';
import { createBed, type Hosts, statusOf } from '../bed.ts';
import { createLaptop, type Laptop, laptopIn } from '../laptop.ts';
import * as network from '../network.ts';
import { findInits, initPidOf, isOn, powerOff } from '../power.ts';
import { messageOf, type Result, run, until } from '../run.ts';
import { type Availability, setUp } from '../setup.ts';
import { type Layout, nextHopOf } from '../sites/layout.ts';
import { wireSites } from '../sites/wiring.ts';
import * as states from '../state.ts';
import { tearDown } from '../teardown.ts';
import { addFiles, buildSystem, makeDisk } from './disk.ts';
import { connect, hangUp, laptopDirOf, onMachine } from './line.ts';
import { consoleOf, QEMU, startQemu } from './qemu.ts';

/**
 * Longest wait for anything on a virtual machine. An emulated one is about twenty times slower than this
 * machine.
 */
export const SLOW_MS = 1_500_000;
/** The user of each machine, who has sudo without a password. */
export const USER = 'debian';

const TOOLS = [QEMU, 'mmdebstrap', 'dpkg-scanpackages', 'debugfs', 'ssh'] as const;

export interface Machines extends Hosts {
  readonly laptop: Laptop;
  /** Runs a line of the shell on the laptop. */
  type(line: string): Promise<Result>;
  /** Lets systemd shut a machine down and start it again, and waits until it answers. */
  reboot(index: number): Promise<void>;
}

/** Installs QEMU and makes the disk, unless they are there. `packages` are installed on that disk. */
export async function setUpMachines(
  say: (line: string) => void,
  packages: readonly string[] = [],
): Promise<Availability> {
  if (process.arch !== 'x64') return { ok: false, why: 'virtual machines need an x86_64 processor here' };
  const ready = await setUp(say, TOOLS);
  if (ready.ok) await buildSystem(say, packages);
  return ready;
}

/**
 * Raises new machines, and waits until they answer by ssh. Call `setUpMachines` first, with the same
 * packages.
 */
export async function raiseMachines(
  name: string,
  hosts: number,
  packages: readonly string[] = [],
  sites?: Layout,
): Promise<Machines> {
  const state = await createBed(name, hosts, { isVirtual: true, sites });
  const machines = attachMachines(name);
  try {
    await network.raiseBridge(state.subnet);
    await wireSites(state);
    const laptop = await createLaptop(machines.laptop.dir);
    for (const host of machines.hosts()) await makeDisk(host, nextHopOf(state, host.index), laptop, packages);
    for (const { index } of machines.hosts()) await powerOn(name, index);
    for (const { index } of machines.hosts()) await untilUp(name, index);
  } catch (error) {
    await machines.down();
    throw new Error(`bed ${name} did not come up: ${messageOf(error)}`, { cause: error });
  }
  return machines;
}

/**
 * Adds a machine to a bed of ordinary hosts, with `files` on its disk before its first boot, and waits until
 * it answers. It is the bed's last host, and the result operates only that one.
 */
export async function addMachine(
  name: string,
  packages: readonly string[],
  files: Readonly<Record<string, string>>,
): Promise<Machines> {
  const state = states.load(name);
  const index = state.hosts.length + 1;
  state.hosts.push({ index, address: network.firstAddress(state.subnet, index), cut: false, loss: 0 });
  states.save(state);
  const machines = attachMachines(name);
  const laptop = await createLaptop(machines.laptop.dir);
  await makeDisk(machines.host(index), nextHopOf(state, index), laptop, packages);
  await addFiles(machines.host(index), files);
  await machines.raise(index);
  return machines;
}

/** An agent of this machine would get the laptop's commands, so it is hidden. */
const WITHOUT_AGENT = `for folder in /run/shoal /opt/shoal; do [ ! -d $folder ] || mount -t tmpfs tmpfs $folder || exit; done
exec "$@"`;

/** Returns the command that runs `argv` on the laptop, where `shoal` is that of this clone. */
export function onLaptop(laptop: Laptop, argv: readonly string[]): string[] {
  const all = { ...laptop.env, PATH: `${join(REPO, 'cli')}:${laptop.env['PATH']}` };
  return ['unshare', '--mount', 'sh', '-c', WITHOUT_AGENT, 'sh', 'env', ...assignments(all), ...argv];
}

const assignments = (env: Record<string, string>): string[] =>
  Object.entries(env).map((pair) => pair.join('='));

/** Returns the machines that this or another command has raised. */
export function attachMachines(name: string): Machines {
  const state = () => states.load(name);
  const host = (index: number) => states.hostOf(state(), index);
  const laptop = laptopIn(laptopDirOf(host(1)));
  const exec: Machines['exec'] = async (index, argv, { cwd = '/', env = {}, ...options } = {}) => {
    initPidOf(state(), index);
    const command = onMachine(host(index), ['env', '-C', cwd, ...assignments(env), ...argv]);
    return run(command, { timeoutMs: SLOW_MS, ...options });
  };
  return {
    name,
    laptop,
    host,
    exec,
    hosts: () => state().hosts.map(({ index }) => host(index)),
    status: () => statusOf(state()),
    docker: (index, ...args) =>
      run(['docker', '--host', `unix://${host(index).dockerSocket}`, ...args], { timeoutMs: SLOW_MS }),
    shoal: (index, ...args) => exec(index, ['shoal', ...args]),
    type: (line) => run(onLaptop(laptop, ['bash', '-c', line]), { timeoutMs: SLOW_MS }),
    kill: async (index) => {
      await powerOff(name, { index, pid: initPidOf(state(), index) });
      await hangUp(host(index).dir);
    },
    raise: async (index) => {
      await powerOn(name, index);
      await untilUp(name, index);
    },
    reboot: async (index) => {
      const bootId = async () => (await exec(index, ['cat', '/proc/sys/kernel/random/boot_id'])).stdout;
      const before = await bootId();
      await exec(index, ['systemctl', 'reboot']);
      await hangUp(host(index).dir);
      await until(`h${index} has booted`, SLOW_MS, async () => !['', before].includes(await bootId()));
      await untilUp(name, index);
    },
    cut: (index) => setCable(name, index, true),
    heal: (index) => setCable(name, index, false),
    down: () => tearDown(name),
  };
}

async function powerOn(name: string, index: number): Promise<void> {
  const state = states.load(name);
  if (isOn(state, index)) throw new Error(`h${index} is on: kill it first`);
  await network.addTap(state, index);
  await startQemu(state, index);
  states.update(name, index, (it) => {
    it.initPid = findInits(name).find((init) => init.index === index)?.pid;
  });
}

/** A machine whose cable is out cannot answer, so this does not wait for it. */
async function untilUp(name: string, index: number): Promise<void> {
  const state = states.load(name);
  if (states.hostStateOf(state, index).cut) return;
  await until(`h${index} answers by ssh (see ${consoleOf(state, index)})`, SLOW_MS, () => {
    initPidOf(state, index);
    return connect(states.hostOf(state, index));
  });
}

async function setCable(name: string, index: number, out: boolean): Promise<void> {
  states.update(name, index, (it) => {
    it.cut = out;
  });
  const state = states.load(name);
  await network.setCable(state.subnet, index, out ? 'down' : 'up');
  if (out) await hangUp(states.hostOf(state, index).dir);
  else if (isOn(state, index)) await untilUp(name, index);
}
