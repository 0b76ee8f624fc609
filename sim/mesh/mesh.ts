/** A whole simulated mesh, with what scenarios do to it and ask of it. */

import type { AddressRange } from '../../protocol/base/addresses/range.ts';
import { type CoreConfig, defaultCoreConfig, type Tunables } from '../../protocol/base/config.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { CommandResult } from '../../protocol/base/effect.ts';
import { HOST_SITE_LABEL } from '../../protocol/base/formats/labels.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import type { Command } from '../../protocol/base/input.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { knownHosts } from '../../protocol/membership/verdict/view.ts';
import { type Row, type RowKey, rowKey } from '../../protocol/rows/records/row.ts';
import { entriesOfOrigin } from '../../protocol/rows/records/table.ts';
import { type ImageModel, running, takeAway } from '../engine/engine.ts';
import { createHost, type Host, startAgent } from '../machine/host.ts';
import { enter } from '../machine/process.ts';
import { dial } from '../network/connections.ts';
import { createNetwork, createWire, type Network } from '../network/network.ts';
import { mend, partition } from '../network/paths.ts';
import { countRare } from '../run/counters.ts';
import type { Broken } from '../run/rest.ts';
import { after, createWorld, runUntil, type World } from '../world/world.ts';
import { askLoads } from './demand.ts';
import { doStandbyAction } from './standbys.ts';
import { retire } from './twins.ts';

export interface Mesh {
  readonly world: World;
  readonly net: Network;
  readonly hosts: Host[];
  readonly options: MeshOptions;
  /** operators' rows that an answer called done, with their stamps (see checks/eventually-kept.ts) */
  readonly acknowledged: Map<RowKey, Row>;
  /**
   * live copies of hosts, with the same keys; a copy becomes the host itself if the original leaves it the
   * key (rule V6)
   */
  readonly twins: Map<Host, Host>;
  /** hosts that ever had a copy */
  readonly doubled: Set<HostId>;
  /**
   * machines whose agents have left their key to another one, with the containers that they had; null until
   * these are counted
   */
  readonly retired: Map<Host, string[] | null>;
  /** hosts that stay broken at the end of the run */
  readonly outside: Map<Host, Broken>;
}

export interface MeshOptions {
  hosts: number;
  seed?: number;
  tunables?: Partial<Tunables>;
  image?: (name: string) => Partial<ImageModel>;
  labels?: (index: number) => Record<string, string>;
  memoryBytes?: number;
  /** the overlay network's range; absent: no overlay network */
  range?: AddressRange;
  /** names of hosts that run the previous version */
  older?: string[];
  /** names of hosts that claim a release before the previous one */
  tooOld?: string[];
  /** names of hosts that joined as workers */
  workers?: string[];
  /**
   * names of hosts behind the router, which have the site `home` unless `labels` is given; all hosts then
   * have WireGuard
   */
  home?: string[];
  /** the share of a core of each host, from h1 on; the work of further hosts takes no time */
  coreShares?: number[] | undefined;
  shell?: Host['shell'];
  /** changes each new machine before its agent starts */
  equip?: ((host: Host) => void) | undefined;
}

/** Makes hosts `h1`, `h2` ... that all join through the first. Nothing is deployed yet. */
export function createMesh(options: MeshOptions): Mesh {
  const world = createWorld(options.seed ?? 1);
  const net = createNetwork(world);
  const mesh: Mesh = {
    world,
    net,
    hosts: [],
    options,
    acknowledged: new Map(),
    outside: new Map(),
    twins: new Map(),
    doubled: new Set(),
    retired: new Map(),
  };
  world.outside.acts['visit'] = () => ({ ok: true, result: [] });
  world.outside.acts['newer-image'] = () => ({ ok: true, result: null });
  world.outside.acts['standby'] = (host, action) => doStandbyAction(mesh, host, action);
  world.outside.acts['autoscale'] = (host, hosts) => askLoads(mesh, host, hosts);
  for (let i = 1; i <= options.hosts; i++) addHost(mesh);
  return mesh;
}

/** Simulated hosts lack WireGuard unless a test gives it to them, and that is to be no problem. */
const WITHOUT_WIREGUARD = { handshakeGraceMs: Number.MAX_SAFE_INTEGER };

/** Adds a host. Without `inviter`, the root key has signed its invite. `chain` replaces its certificates. */
export function addHost(mesh: Mesh, inviter?: Host, chain?: Uint8Array): Host {
  const { options } = mesh;
  const index = mesh.hosts.length + 1;
  const { image, labels, memoryBytes, range, older = [], tooOld = [], workers = [] } = options;
  const isAtHome = options.home?.includes(`h${index}`);
  const flat = range && ({ path: 'vxlan', range, taken: [], mtu: 1_500 } as const);
  const config: CoreConfig = {
    ...defaultCoreConfig({ ...WITHOUT_WIREGUARD, ...options.tunables }),
    network: flat || null,
  };
  const host = createHost(mesh.world, createWire(mesh.net), {
    name: `h${index}`,
    address: options.home && !isAtHome ? `203.0.113.${index}` : `10.0.0.${index}`,
    isOlder: older.includes(`h${index}`),
    isTooOld: tooOld.includes(`h${index}`),
    inviters: inviter ? [inviter.name, ...inviter.inviters] : [],
    role: workers.includes(`h${index}`) ? 'worker' : 'operator',
    config,
    shell: options.shell,
    ...(chain && { chain }),
    ...(image && { image }),
    ...(isAtHome && { labels: { [HOST_SITE_LABEL]: 'home' } }),
    ...(labels && { labels: labels(index) }),
    ...(memoryBytes && { memoryBytes }),
  });
  options.equip?.(host);
  host.coreShare = options.coreShares?.[index - 1] ?? null;
  if (isAtHome) mesh.net.paths.home.add(host.id);
  if (options.home) host.net.wireGuard = 'works';
  host.onQuit = (keepsContainers) => {
    // The real agent removes its containers at this point too (agent/loop/retire.ts).
    if (!keepsContainers) for (const { name } of running(host.engine)) takeAway(host.engine, name);
    retire(mesh, host);
  };
  mesh.hosts.push(host);
  mesh.net.hosts.set(host.id, host);
  startAgent(host);
  if (index > 1) join(mesh, host);
  return host;
}

const JOIN_RETRY_MS = 500;
const ADMITTED_MS = 5_000;

/**
 * Dials one member after the other until one answers, as `shoal join` does, and as its operator does again.
 */
export function join(mesh: Mesh, host: Host): void {
  const { agent } = host;
  if (!agent) return;
  let attempts = 0;
  const attempt = (): void => {
    const members = mesh.hosts.filter(
      (other, i) => other !== host && !other.isGone && (i === 0 || other.hasJoined),
    );
    const inviter = members[attempts++ % Math.max(1, members.length)];
    if (host.hasJoined || !inviter) return;
    dial(mesh.net, host, inviter, (linked) => {
      if (linked) {
        noteJoined(mesh, host, inviter);
        joinAgainIfAlone(mesh, host);
      } else after(mesh.world, JOIN_RETRY_MS, () => enter(agent.process, attempt));
    });
  };
  after(mesh.world, JOIN_RETRY_MS, () => enter(agent.process, attempt));
}

/**
 * Joins again if the member that admitted the host was gone before it had sent anything. An operator would
 * see that in `shoal hosts`.
 */
function joinAgainIfAlone(mesh: Mesh, host: Host): void {
  after(mesh.world, ADMITTED_MS, () => {
    if (host.isGone) return;
    if (!host.agent) return joinAgainIfAlone(mesh, host);
    if (knownHosts(stateOf(host)).some((id) => id !== host.id)) return;
    host.hasJoined = false;
    join(mesh, host);
  });
}

function noteJoined(mesh: Mesh, host: Host, inviter: Host): void {
  host.hasJoined = true;
  inviter.hasJoined = true;
  if (mesh.hosts.indexOf(host) >= mesh.options.hosts) countRare(mesh.world, 'host joined later');
}

export const runFor = (mesh: Mesh, ms: Millis): void => runUntil(mesh.world, mesh.world.now + ms);

const LOOK_EVERY_MS = 50;

/**
 * Runs until `done` returns true, and returns how long that took. Throws an error with `why` at the time
 * limit.
 */
export function runUntilTrue(
  mesh: Mesh,
  limitMs: Millis,
  done: () => boolean,
  why: () => string = () => '',
): Millis {
  const from = mesh.world.now;
  while (!done()) {
    if (mesh.world.now - from >= limitMs)
      throw new Error(`not within ${limitMs} ms of virtual time: ${why()}`);
    runFor(mesh, LOOK_EVERY_MS);
  }
  return mesh.world.now - from;
}

export interface Answer {
  result: CommandResult | null;
  /** virtual time until the answer */
  tookMs: Millis;
}

/** Gives a command to a host's agent. The answer is filled in when it comes. */
export function command(
  mesh: Mesh,
  host: Host,
  what: Command,
  then?: (result: CommandResult) => void,
): Answer {
  if (!host.agent) throw new Error(`${host.name} has no agent to give a command to`);
  const answer: Answer = { result: null, tookMs: 0 };
  const from = mesh.world.now;
  host.agent.loop.command(what, (result) => {
    answer.result = result;
    answer.tookMs = mesh.world.now - from;
    if (result.ok) noteAcknowledged(mesh, host);
    then?.(result);
  });
  return answer;
}

function noteAcknowledged(mesh: Mesh, host: Host): void {
  // A host that is cut off for good may still answer old commands, but no other host will ever learn of them
  // (see heal.ts).
  if (mesh.outside.get(host) === 'cut') return;
  for (const { row } of entriesOfOrigin(stateOf(host).table, host.id)) {
    if (row.kind === 'service' || row.kind === 'node') mesh.acknowledged.set(rowKey(row), row);
  }
}

/** Gives a command and waits for a good answer. */
export function commandOk(mesh: Mesh, host: Host, what: Command): Answer {
  const answer = command(mesh, host, what);
  runUntilTrue(
    mesh,
    2_000,
    () => answer.result !== null,
    () => `no answer to ${what.command} from ${host.name}`,
  );
  if (!answer.result?.ok)
    throw new Error(`${what.command} on ${host.name}: ${JSON.stringify(answer.result)}`);
  return answer;
}

export const serviceSpec = (
  name: string,
  replicas: number,
  over: Partial<ServiceSpec> = {},
): ServiceSpec => ({
  Name: name,
  TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
  Mode: { Replicated: { Replicas: replicas } },
  EndpointSpec: { Ports: [{ TargetPort: 80, PublishMode: 'host' }] },
  ...over,
});

export const deploy = (mesh: Mesh, host: Host, ...services: ServiceSpec[]): Answer =>
  commandOk(mesh, host, { command: 'deploy', stack: null, services });

/** Like `deploy`, with `--yes`. */
export const deployConfirmed = (mesh: Mesh, host: Host, ...services: ServiceSpec[]): Answer =>
  commandOk(mesh, host, { command: 'deploy', stack: null, services, confirm: 'all' });

export const hostNamed = (mesh: Mesh, name: string): Host | undefined =>
  mesh.hosts.find((host) => host.name === name);

/** Hosts with an agent, except those that stay broken: invariants need not hold there. */
export const alive = (mesh: Mesh): Host[] =>
  mesh.hosts.filter((host) => host.agent !== null && !mesh.outside.has(host));

export function stateOf(host: Host): State {
  if (!host.agent) throw new Error(`${host.name} has no agent`);
  return host.agent.loop.read((state) => state);
}

export function split(mesh: Mesh, ...groups: Host[][]): void {
  partition(
    mesh.net.paths,
    groups.map((group) => group.map((host) => host.id)),
  );
}

/**
 * The key in `paths` for the direction from `host` to `other`. It matches no path if there is no such host.
 */
export const wayTo = (mesh: Mesh, host: Host, other: string): string =>
  `${host.id}>${hostNamed(mesh, other)?.id ?? ''}`;

export const heal = (mesh: Mesh): void => mend(mesh.net.paths);
