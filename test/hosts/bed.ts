// A bed of real Docker hosts on one machine, with their power, cables, engines and agents, for tests and for
// trying things out.
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { agentPidOf, findAgent, REPO, startAgent, stopAgent } from './agent.ts';
import { loadApps } from './apps/images.ts';
import type { App } from './apps/recipes.ts';
import { removeCgroups } from './cgroups.ts';
import { defaultDocker } from './docker-choice.ts';
import { enginePidOf, findEngine, startEngine, stopEngine } from './engine.ts';
import { imageArchive, loadImages } from './images.ts';
import * as network from './network.ts';
import { initPidOf, isOn, kill, powerOff, powerOn, runInside } from './power.ts';
import { messageOf, ok, PLAIN_ENV, type Result, type RunOptions, run } from './run.ts';
import { checkLayout, type Layout, MAX_BEDS } from './sites/layout.ts';
import { applyLineFaults, wireSites } from './sites/wiring.ts';
import type { AgentLaunch, Host } from './state.ts';
import * as states from './state.ts';
import { checkNotInUse, startTicksOf, tearDown } from './teardown.ts';
import { diskOf, makeXfs, mountDisk } from './xfs.ts';

export { BUSYBOX_IMAGE, WEB_IMAGE } from './images.ts';
export { ok, type Result, until } from './run.ts';
export type { Host } from './state.ts';

export interface BedOptions {
  /** a-z, 0-9 and -; beds of different names can run side by side. Default: `shoal`. */
  name?: string;
  hosts: number;
  /** Start an agent on every host, now and at each power on. */
  agents?: boolean;
  /** more flags for these agents */
  flags?: string[];
  /**
   * Hosts with the machine's own Docker, 20.10 on Debian 12. The others have a current one with the
   * containerd image store.
   */
  oldDocker?: number[];
  /** Hosts with the current Docker and its classic image store, as after an upgrade of Docker. */
  classicStore?: number[];
  /** real programs whose images every host gets, under the names of the official images */
  apps?: readonly App[];
  /** hosts whose volumes lie on xfs, in a loop file */
  xfs?: number[];
  /** Puts some hosts behind a home router, and gives the others public addresses. `sitesOf` operates them. */
  sites?: Layout | undefined;
}

/** The present state of a host. */
export interface HostStatus {
  host: Host;
  on: boolean;
  cut: boolean;
  loss: number;
  enginePid: number | undefined;
  agentPid: number | undefined;
}

export interface RaiseOptions {
  /** another address of the bed's subnet */
  address?: string;
  /** false: the agent that ran before stays off */
  agent?: boolean;
}

/** The operations of every bed, also of one with virtual machines. */
export interface Hosts {
  readonly name: string;
  host(index: number): Host;
  hosts(): Host[];
  status(): HostStatus[];

  /** Runs a command inside a host, with the sockets of its engine and agent in the environment. */
  exec(index: number, argv: readonly string[], options?: RunOptions & { cwd?: string }): Promise<Result>;
  /** Runs the docker CLI with a host's engine. */
  docker(index: number, ...args: string[]): Promise<Result>;
  /** Runs the shoal CLI inside a host, with its agent. */
  shoal(index: number, ...args: string[]): Promise<Result>;

  /** Loss of power: every process ends at once, without a farewell. Disks stay; /run is lost. */
  kill(index: number): Promise<void>;
  /** Switches the power on again. */
  raise(index: number): Promise<void>;
  /** Pulls the cable out and plugs it in, at the far end. */
  cut(index: number): Promise<void>;
  heal(index: number): Promise<void>;

  /** Ends and deletes the whole bed. May be called more than once. */
  down(): Promise<void>;
}

/** A bed of hosts that share this machine's kernel. */
export interface Bed extends Hosts {
  startAgent(index: number, launch?: Partial<AgentLaunch>): Promise<void>;
  /** Ends only the agent, by its PID. Default signal: SIGTERM. */
  stopAgent(index: number, signal?: NodeJS.Signals): Promise<void>;
  agentPid(index: number): number;
  /** Stops the agent's process, and lets it continue. */
  freeze(index: number): void;
  thaw(index: number): void;
  startEngine(index: number): Promise<void>;
  stopEngine(index: number, signal?: NodeJS.Signals): Promise<void>;
  enginePid(index: number): number;

  raise(index: number, options?: RaiseOptions): Promise<void>;
  /**
   * Lets only hosts with a common group hear each other; hosts in no group hear all. Groups may overlap: [[1,
   * 3], [3, 2]] cuts 1 from 2 only. Replaces the last partition.
   */
  partition(groups: number[][]): Promise<void>;
  /** Ends the partition, plugs in every cable, heals the line between sites and ends all losses. */
  healAll(): Promise<void>;
  /** Sets the probability, 0 to 1, that a packet to this host is lost on arrival. */
  loss(index: number, probability: number): Promise<void>;
}

interface CreateOptions extends Pick<BedOptions, 'sites'> {
  isVirtual?: boolean;
  more?(index: number): Partial<states.HostState>;
}

/**
 * Reserves a subnet and stores a bed whose hosts are off. Remains of a crashed run with the same name are
 * removed first.
 */
export async function createBed(
  name: string,
  hosts: number,
  { isVirtual = false, sites, more = () => ({}) }: CreateOptions,
): Promise<states.BedState> {
  if (!Number.isInteger(hosts) || hosts < 1 || hosts > 99) throw new Error(`${hosts} hosts: ask for 1 to 99`);
  if (sites) checkLayout(sites, hosts);
  checkNotInUse(name);
  await tearDown(name);
  const subnet = states.takeSubnet(name, sites && MAX_BEDS);
  mkdirSync(states.bedDir(name), { recursive: true });
  states.save({
    name,
    isVirtual,
    subnet,
    owner: { pid: process.pid, startTicks: startTicksOf(process.pid) },
    // No later run reuses a name with this process's id, so `npm test` must remove such a bed if it is left
    // behind.
    isOfTest: process.env.VITEST !== undefined || name.endsWith(`-${process.pid}`),
    groups: [],
    sites: sites && { ...sites, lease: 1, isCut: false, blocked: [] },
    hosts: upTo(hosts).map((index) => ({
      index,
      address: network.firstAddress(subnet, index, sites),
      cut: false,
      loss: 0,
      ...more(index),
    })),
  });
  return states.load(name);
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);

function dockerOf({ oldDocker = [], classicStore = [] }: BedOptions, index: number): states.Docker {
  if (oldDocker.includes(index)) return 'old';
  if (classicStore.includes(index)) return 'classic';
  return defaultDocker();
}

/** Raises a bed with all hosts on and their engines answering. */
export async function raiseBed(options: BedOptions): Promise<Bed> {
  const { name = 'shoal', hosts, agents = false, flags = [], apps = [], xfs = [] } = options;
  const indexes = upTo(hosts);
  const { subnet } = await createBed(name, hosts, {
    sites: options.sites,
    more: (index) => ({
      docker: dockerOf(options, index),
      ...(agents && { agent: { extraFlags: flags, env: {} } }),
    }),
  });
  const bed = bedOf(name);
  try {
    for (const index of xfs) await makeXfs(diskOf(bed.host(index)));
    await network.raiseBridge(subnet);
    await wireSites(states.load(name));
    await allOf(indexes.map((index) => bed.raise(index)));
    const sockets = bed.hosts().map((host) => host.dockerSocket);
    if (apps.length > 0) await loadApps(apps, sockets);
  } catch (error) {
    // Only the engine's log says why it did not start, and it is deleted with the bed.
    const logs = indexes.map((index) => lastLines(bed.host(index).engineLogFile)).join('');
    await bed.down();
    throw new Error(`bed ${name} did not come up: ${messageOf(error)}\n${logs}`, { cause: error });
  }
  return bed;
}

/** Returns a bed that another command raised. Throws when there is none of that name. */
export function attachBed(name = 'shoal'): Bed {
  if (states.load(name).isVirtual)
    throw new Error(`bed ${name} has virtual machines: do that inside one, with 'npm run hosts -- in 1'`);
  return bedOf(name);
}

/** Loads `shoal/busybox:test` and `shoal/web:test` on every host, with the same ids everywhere. */
export async function prepareImages(bed: Hosts): Promise<void> {
  const sockets = bed
    .status()
    .filter((it) => it.on)
    .map((it) => it.host.dockerSocket);
  const archive = await imageArchive(sockets[0] ?? '');
  await allOf(sockets.map((socket) => loadImages(archive, socket)));
}

function bedOf(name: string): Bed {
  const state = () => states.load(name);
  const host = (index: number) => states.hostOf(state(), index);
  const initPid = (index: number) => initPidOf(state(), index);
  return {
    name,
    host,
    hosts: () => state().hosts.map((it) => host(it.index)),
    status: () => statusOf(state()),
    exec: (index, argv, options = {}) => {
      const env = { ...environmentOf(host(index)), ...options.env };
      return runInside(initPid(index), argv, { ...options, env });
    },
    docker: (index, ...args) => runDocker(host(index).dockerSocket, args),
    shoal: (index, ...args) =>
      runInside(initPid(index), ['shoal', ...args], { env: environmentOf(host(index)) }),
    startAgent: (index, { extraFlags = [], env = {}, ...rest } = {}) =>
      startAgent(state(), index, { extraFlags, env, ...rest }),
    stopAgent: (index, signal = 'SIGTERM') => stopAgent(state(), index, signal),
    agentPid: (index) => agentPidOf(state(), index),
    freeze: (index) => kill(agentPidOf(state(), index), 'SIGSTOP'),
    thaw: (index) => kill(agentPidOf(state(), index), 'SIGCONT'),
    startEngine: (index) => startEngine(state(), index),
    stopEngine: (index, signal = 'SIGTERM') => stopEngine(state(), index, signal),
    enginePid: (index) => enginePidOf(state(), index),
    kill: (index) => killHost(state(), index),
    raise: (index, options = {}) => raiseHost(name, index, options),
    cut: (index) => setCable(name, index, true),
    heal: (index) => setCable(name, index, false),
    partition: async (groups) => {
      for (const index of groups.flat()) host(index);
      states.save({ ...state(), groups });
      await applyFaults(state());
    },
    healAll: async () => {
      const before = state();
      const hosts = before.hosts.map((it) => ({ ...it, cut: false, loss: 0 }));
      const sites = before.sites && { ...before.sites, isCut: false, blocked: [] };
      states.save({ ...before, groups: [], sites, hosts });
      for (const it of before.hosts) if (it.cut) await setCable(name, it.index, false);
      await applyFaults(state());
    },
    loss: async (index, probability) => {
      if (!(probability >= 0 && probability <= 1)) throw new Error(`loss ${probability}: give 0 to 1`);
      states.update(name, index, (it) => {
        it.loss = probability;
      });
      await applyFaults(state(), index);
    },
    down: () => tearDown(name),
  };
}

/** A server of `up --ssh` has this script, which runs at each power on. */
export const bootFileOf = (host: Host): string => `${host.dir}/boot.sh`;

export const isServer = (host: Host): boolean => existsSync(bootFileOf(host));

/**
 * Returns the variables that make `docker` and `shoal` inside a host use its engine and its agent. As on a
 * server, `shoal` is of the agent's release.
 */
export function environmentOf(host: Host): Record<string, string> {
  if (isServer(host)) return {};
  const PATH = `${states.otherTreeOf(host) ?? REPO}/cli:${REPO}/node_modules/.bin:${PLAIN_ENV.PATH}`;
  return { PATH, DOCKER_HOST: `unix://${host.dockerSocket}`, SHOAL_SOCKET: host.shoalSocket };
}

async function killHost(state: states.BedState, index: number): Promise<void> {
  const pid = initPidOf(state, index);
  // Cut the link first, so that no dying process can send a farewell.
  await network.setCable(state.subnet, index, 'down');
  await powerOff(state.name, { index, pid });
  await network.removeLink(state.subnet, index);
  await removeCgroups(state.name, index);
}

async function raiseHost(name: string, index: number, options: RaiseOptions): Promise<void> {
  const { address, agent: withAgent = true } = options;
  const before = states.load(name);
  if (isOn(before, index)) throw new Error(`h${index} is on: kill it first`);
  if (address !== undefined) network.checkAddress(before, index, address);
  states.update(name, index, (it) => {
    it.address = address ?? it.address;
  });
  mkdirSync(states.hostOf(before, index).dataDir, { recursive: true });
  await network.removeLink(before.subnet, index);
  const initPid = await powerOn(states.load(name), index);
  await network.joinNetwork(states.load(name), index, initPid);
  if (address !== undefined) await applyLineFaults(states.load(name));
  await mountDisk(states.hostOf(before, index), initPid);
  await startEngine(states.load(name), index);
  const host = states.hostOf(before, index);
  if (isServer(host)) ok(await runInside(initPid, ['sh', bootFileOf(host)]), `the boot of ${host.name}`);
  const { agent } = states.hostStateOf(states.load(name), index);
  if (agent && withAgent) await startAgent(states.load(name), index, agent);
}

async function setCable(name: string, index: number, out: boolean): Promise<void> {
  states.update(name, index, (it) => {
    it.cut = out;
  });
  const state = states.load(name);
  if (isOn(state, index)) await network.setCable(state.subnet, index, out ? 'down' : 'up');
}

/** Sets the faults of hosts that are on. The others get theirs when they are raised. */
async function applyFaults(state: states.BedState, only?: number): Promise<void> {
  const indexes = state.hosts.map((it) => it.index).filter((index) => only === undefined || index === only);
  const on = indexes.filter((index) => isOn(state, index));
  await allOf(on.map((index) => network.applyFaults(state, index, initPidOf(state, index))));
  await applyLineFaults(states.load(state.name));
}

export function statusOf(state: states.BedState): HostStatus[] {
  return state.hosts.map(({ index, cut, loss }) => {
    const on = isOn(state, index);
    return {
      host: states.hostOf(state, index),
      on,
      cut,
      loss,
      enginePid: on ? findEngine(state, index) : undefined,
      agentPid: on ? findAgent(state, index) : undefined,
    };
  });
}

/** Waits for all actions even if one fails, so that none still runs while a bed is taken down. */
async function allOf(actions: Promise<void>[]): Promise<void> {
  const failed = (await Promise.allSettled(actions)).find((result) => result.status === 'rejected');
  if (failed) throw failed.reason;
}

function lastLines(file: string): string {
  try {
    return `${file}:\n${readFileSync(file, 'utf8').trim().split('\n').slice(-3).join('\n')}\n`;
  } catch {
    return '';
  }
}

/** Repeats an exec that has met the short freeze of a copy. The runtime has then started nothing. */
async function runDocker(socket: string, args: readonly string[], tries = 10): Promise<Result> {
  const result = await run(['docker', '--host', `unix://${socket}`, ...args]);
  const wasFrozen =
    result.code !== 0 && /cannot exec in a paused container/.test(result.stdout + result.stderr);
  return wasFrozen && tries > 1 ? runDocker(socket, args, tries - 1) : result;
}
