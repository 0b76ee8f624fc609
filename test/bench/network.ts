/**
 * Measures the network between containers of two hosts: the overlay network beside Swarm's overlay, and
 * beside plain routes. Each has two hosts of its own, so that no packet passes the other's rules. They take
 * turns each second, since a machine's speed drifts. Then measures how soon containers are on either network.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '../../cli/connection/client/client.ts';
import { type Bed, type Host, type Hosts, ok, until } from '../hosts/bed.ts';
import { type MeshChoice, tell } from '../hosts/mesh.ts';
import { untilAllAlive } from '../hosts/scenario.ts';
import { measure } from './deploy.ts';
import { ask, countRunning } from './engines.ts';
import type { Figures } from './figures.ts';
import { endOn, type Route, serve, THERE_MS, takeTurns, WIRED_MS } from './meter.ts';
import { HTTPD, type Peer } from './peers/peer.ts';
import { shoalAs, shoalWith, specOf } from './peers/shoal.ts';
import { createService, swarm } from './peers/swarm.ts';

const SIZES = [1, 10, 30];
export const FLAT = 'shoal';
const OVERLAY = 'benchnet';
export const BY_HAND = 'byhand';

export async function network(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const [ours, theirs] = [partOf(bed, 1, 2), partOf(bed, 3, 4)];
  await besideFlat(ours, 'host-gw', async () => {
    await routeByHand(theirs, 1_450, ({ address }) => ['via', address]);
    await compare(figures, runs, ['hostgw', ours, FLAT], ['routing', theirs, BY_HAND]);
    await removeByHand(theirs);
  });
  await besideFlat(ours, 'vxlan', async () => {
    await onOverlay.up(theirs);
    await createService(theirs.host(1), 'ends', 1, { ...HTTPD, networks: [OVERLAY], isGlobal: true });
    await compare(figures, runs, ['vxlan', ours, FLAT], ['swarm_overlay', theirs, OVERLAY]);
    await swarm.down(theirs);
  });
  await joinOthers(bed, ours);
  for (let round = 1; round <= runs; round++) await deploys(bed, figures, round);
}

/** Returns a bed of only these hosts. `host(1)` is the first of them; all else goes by a host's own index. */
export function partOf<T extends Hosts>(bed: T, ...indexes: number[]): T {
  const hosts = indexes.map((index) => bed.host(index));
  return { ...bed, hosts: () => hosts, host: (nth: number) => hosts[nth - 1]! };
}

async function joinOthers(bed: Bed, members: Bed): Promise<void> {
  await Promise.all(
    bed.hosts().map(({ index }) => bed.startAgent(index, { extraFlags: ['--network', 'vxlan'] })),
  );
  for (const host of bed.hosts().slice(members.hosts().length))
    await tell(host, 'join', await tell(bed.host(1), 'invite'));
  await untilAllAlive(bed);
  await flat.down(bed);
}

type Side = [figure: string, bed: Hosts, network: string];

export async function compare(figures: Figures, runs: number, ours: Side, theirs: Side): Promise<void> {
  const [own, peer] = [await routeOf(ours), await routeOf(theirs)];
  const closers = [await serve(own), await serve(peer)];
  await takeTurns(figures, runs, own, peer);
  for (const close of closers) await close();
}

export async function routeOf([name, bed, network]: Side): Promise<Route> {
  return { name, bed, from: await endOn(bed.host(1), network), to: await endOn(bed.host(2), network) };
}

const flat = shoalWith('--network', 'vxlan');
export const onOverlay: Peer = {
  ...swarm,
  up: async (bed) => {
    await swarm.up(bed);
    await ask(bed.host(1), 'POST', '/networks/create', { Name: OVERLAY, Driver: 'overlay' });
  },
  create: (bed, service, replicas) =>
    createService(bed.host(1), service, replicas, { ...HTTPD, networks: [OVERLAY] }),
};

/** Measures Swarm's deploys, then shoal's on the same warm engines. */
async function deploys(bed: Bed, figures: Figures, round: number): Promise<void> {
  const taken = new Map<number, number>();
  await onOverlay.up(bed);
  for (const size of SIZES) taken.set(size, await measure(bed, onOverlay, size, round));
  await swarm.down(bed);
  await flat.up(bed);
  for (const size of SIZES) {
    const seconds = await measure(bed, flat, size, round);
    figures.add(`deploy_overlay_${size}`, 's', seconds);
    figures.add(`deploy_overlay_${size}_vs_swarm`, 'ratio', seconds / taken.get(size)!);
  }
  await flat.down(bed);
}

/** Runs `run` with a container of the overlay network on each host. */
export async function besideFlat(
  bed: Bed,
  path: 'vxlan' | 'host-gw',
  run: () => Promise<void>,
  choice: MeshChoice = {},
): Promise<void> {
  const peer = shoalAs(choice, ['--network', path]);
  await peer.up(bed);
  const services = [{ ...specOf('ends', 1), Mode: { Global: {} } }];
  await createClient(bed.host(1).shoalSocket).call('POST /deploy', { body: { services } });
  await until('the ends run', THERE_MS, async () => (await countRunning(bed.hosts())) === bed.hosts().length);
  await sleep(WIRED_MS);
  await run();
  await peer.remove(bed, 'ends');
  await until('the ends are gone', THERE_MS, async () => (await countRunning(bed.hosts())) === 0);
  await peer.down(bed);
}

export const subnetOf = (host: Host): string => `10.99.${host.index}.0/24`;

/**
 * Sets up plain routing by hand: a bridge on each host, and a route to that of the other, which ends with the
 * words of `wayTo`.
 */
export async function routeByHand(bed: Hosts, mtu: number, wayTo: (other: Host) => string[]): Promise<void> {
  const hosts = [bed.host(1), bed.host(2)] as const;
  for (const [host, other] of [hosts, hosts.toReversed() as [Host, Host]] as const) {
    const { index } = host;
    const options = [`com.docker.network.driver.mtu=${mtu}`, NO_MASQUERADE, ROUTED];
    const flags = options.flatMap((option) => ['--opt', option]);
    ok(await bed.docker(index, 'network', 'create', '--subnet', subnetOf(host), ...flags, BY_HAND));
    ok(await bed.exec(index, ['ip', 'route', 'replace', subnetOf(other), ...wayTo(other)]));
    ok(await bed.exec(index, ['iptables', '-I', 'DOCKER-USER', '-s', '10.99.0.0/16', '-j', 'ACCEPT']));
    const container = ['--name', BY_HAND, '--network', BY_HAND, HTTPD.image, ...HTTPD.command];
    ok(await bed.docker(index, 'run', '-d', ...container));
  }
}

async function removeByHand(bed: Bed): Promise<void> {
  for (const { index } of bed.hosts()) {
    ok(await bed.docker(index, 'rm', '--force', BY_HAND));
    ok(await bed.docker(index, 'network', 'rm', BY_HAND));
  }
}

const NO_MASQUERADE = 'com.docker.network.bridge.enable_ip_masquerade=false';
/** Without this, Docker 28 drops packets that other hosts send straight to a container. */
const ROUTED = 'com.docker.network.bridge.gateway_mode_ipv4=nat-unprotected';
