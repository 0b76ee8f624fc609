// The state of a bed between two commands: a JSON file in the bed's folder.
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { z } from 'zod';
import { SITES_STATE } from './sites/layout.ts';

/** The folder of all beds, with the cache of images and the subnets in use. */
export const BEDS_DIR = '/var/lib/shoal-beds';

const launch = z.object({
  extraFlags: z.array(z.string()),
  env: z.record(z.string(), z.string()),
  /** folder of the sources it runs from. Default: this project. */
  tree: z.string().optional(),
  /** true: it gets no --advertise */
  findsAddress: z.boolean().optional(),
});

/**
 * Debian's newest Docker with the containerd or the classic image store, or the old Docker of this machine.
 */
export const DOCKER = z.enum(['containerd', 'classic', 'old']);
export type Docker = z.infer<typeof DOCKER>;

const hostState = z.object({
  index: z.number(),
  address: z.string(),
  /** Absent on a virtual machine, which installs its own. */
  docker: DOCKER.optional(),
  /** The host's first process, or its QEMU, while it has power; absent when it is off. */
  initPid: z.number().optional(),
  enginePid: z.number().optional(),
  agentPid: z.number().optional(),
  /** How the agent was started last, for the next power on. Absent: this host has no agent. */
  agent: launch.optional(),
  /** true: the cable is out */
  cut: z.boolean(),
  /** Probability that an incoming packet is lost. */
  loss: z.number(),
});

const bedState = z.object({
  name: z.string(),
  /** true: the hosts are virtual machines */
  isVirtual: z.boolean().optional(),
  /** Third byte of the subnet 10.77.x.0/24. */
  subnet: z.number(),
  /** The process that raised the bed, with its start time in kernel ticks, since PIDs are used again. */
  owner: z.object({ pid: z.number(), startTicks: z.string() }),
  /** true: a test has raised the bed, so it is not meant to outlive its owner */
  isOfTest: z.boolean().optional(),
  /** Two hosts hear each other if they share a group; hosts in no group hear all. Empty: no partition. */
  groups: z.array(z.array(z.number())),
  /** Absent: all hosts are in one network. */
  sites: SITES_STATE.optional(),
  hosts: z.array(hostState),
});

export type AgentLaunch = z.infer<typeof launch>;
export type HostState = z.infer<typeof hostState>;
export type BedState = z.infer<typeof bedState>;

/** One host of a bed, as tests see it. All paths are the same inside and outside the host. */
export interface Host {
  /** counted from 1 */
  index: number;
  /** `h1`, `h2` and so on; also its host name */
  name: string;
  address: string;
  /** folder of this host, with its disks, sockets and logs */
  dir: string;
  dockerSocket: string;
  shoalSocket: string;
  /** the agent's data folder, which outlives a loss of power */
  dataDir: string;
  /** output of the agent on stdout and stderr */
  logFile: string;
  engineLogFile: string;
}

export function bedDir(name: string): string {
  if (!/^[a-z][a-z0-9-]{0,39}$/.test(name)) {
    throw new Error(`bed name '${name}': use up to 40 of a-z, 0-9 and -, and begin with a letter`);
  }
  return join(BEDS_DIR, name);
}

export function hostOf(state: BedState, index: number): Host {
  const { address } = hostStateOf(state, index);
  const name = `h${index}`;
  const dir = join(bedDir(state.name), name);
  return {
    index,
    name,
    address,
    dir,
    dockerSocket: join(dir, 'docker.sock'),
    shoalSocket: join(dir, 'shoal.sock'),
    dataDir: join(dir, 'shoal'),
    logFile: join(dir, 'agent.log'),
    engineLogFile: join(dir, 'engine.log'),
  };
}

export function hostStateOf(state: BedState, index: number): HostState {
  const found = state.hosts.find((host) => host.index === index);
  if (!found) throw new Error(`bed ${state.name} has hosts 1 to ${state.hosts.length}, and no ${index}`);
  return found;
}

/** Reads the state of a bed. If there is none, throws a line that says how to raise one. */
export function load(name: string): BedState {
  const file = join(bedDir(name), 'bed.json');
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    throw new Error(`there is no bed '${name}': raise one with 'npm run hosts -- up 5'`);
  }
  return bedState.parse(JSON.parse(text));
}

/** Returns the program of a host's last agent, unless that is this checkout. */
export const otherTreeOf = ({ dir, index }: Host): string | undefined =>
  hostStateOf(load(basename(dirname(dir))), index).agent?.tree;

export function save(state: BedState): void {
  const file = join(bedDir(state.name), 'bed.json');
  writeFileSync(`${file}.new`, `${JSON.stringify(state, null, 2)}\n`);
  renameSync(`${file}.new`, file);
}

/**
 * Reads, changes and writes the state in one turn of the loop, so that operations at the same time lose
 * nothing.
 */
export function update(name: string, index: number, change: (host: HostState) => void): void {
  const state = load(name);
  change(hostStateOf(state, index));
  save(state);
}

/**
 * Takes a subnet number below `count` for a bed: one derived from its name, or the next free one, so that any
 * two beds can run side by side. A symbolic link reserves it, since making one is atomic between processes.
 */
export function takeSubnet(name: string, count = 251): number {
  mkdirSync(BEDS_DIR, { recursive: true });
  const wanted = [...name].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 251, 0);
  const first = name === 'shoal' ? 0 : wanted;
  for (let step = 0; step < count; step++) {
    const subnet = (first + step) % count;
    try {
      symlinkSync(name, subnetLink(subnet));
      return subnet;
    } catch {
      // Another bed has it.
    }
  }
  throw new Error(`no free subnet in 10.77.0.0/16: take beds down, or empty ${BEDS_DIR}`);
}

/** Lists the subnets reserved for a bed. There is more than one only after crashes. */
export function subnetsOf(name: string): number[] {
  return subnetLinks()
    .filter((subnet) => holderOf(subnet) === name)
    .toSorted((a, b) => a - b);
}

/** Lists the beds that have reserved a subnet. */
export function reservingBeds(): string[] {
  return subnetLinks().flatMap((subnet) => holderOf(subnet) ?? []);
}

function holderOf(subnet: number): string | undefined {
  try {
    return readlinkSync(subnetLink(subnet));
  } catch {
    // Its bed has just released it.
    return undefined;
  }
}

export function releaseSubnet(subnet: number): void {
  unlinkSync(subnetLink(subnet));
}

function subnetLinks(): number[] {
  let entries: string[];
  try {
    entries = readdirSync(BEDS_DIR);
  } catch {
    return [];
  }
  return entries.filter((entry) => entry.startsWith('.subnet-')).map((entry) => Number(entry.slice(8)));
}

function subnetLink(subnet: number): string {
  return join(BEDS_DIR, `.subnet-${subnet}`);
}
