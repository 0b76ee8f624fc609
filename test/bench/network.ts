/**
 * Measures the network between containers of two hosts: the flat network beside Swarm's overlay, and beside plain routes.
 * Each has two hosts of its own, so that no packet passes the other's rules. They take turns each second, since a machine's
 * speed drifts. Then measures how soon containers are on either network.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { createClient } from '../../cli/client.ts';
import { type Bed, type Host, ok, until } from '../hosts/bed.ts';
import { tell } from '../hosts/mesh.ts';
import { untilAllAlive } from '../hosts/scenario.ts';
import { measure } from './deploy.ts';
import { ask, countRunning, runningOn } from './engines.ts';
import type { Figures } from './figures.ts';
import { HTTPD, type Peer } from './peers/peer.ts';
import { shoalWith, specOf } from './peers/shoal.ts';
import { createService, swarm } from './peers/swarm.ts';

const SIZES = [1, 10, 30];
const PAIRS = 6;
const SECONDS = 1;
/** Swarm may need more than half a minute for its overlay. */
const THERE_MS = 90_000;
/** Within this time an agent has added a new container's link to the shortcut. */
const WIRED_MS = 10_000;
const FLAT = 'shoal';
const OVERLAY = 'benchnet';
const BY_HAND = 'byhand';
const SERVER_PORT = 8000;

/** A container at one end of the measurement. `pid` lets the host's tools enter its network. */
interface End {
  host: Host;
  pid: number;
  address: string;
}

export async function network(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const [ours, theirs] = [partOf(bed, 1, 2), partOf(bed, 3, 4)];
  await besideFlat(ours, 'host-gw', async () => {
    await routeByHand(theirs);
    await takeTurns(figures, runs, ['hostgw', ours, FLAT], ['routing', theirs, BY_HAND]);
    await removeByHand(theirs);
  });
  await besideFlat(ours, 'vxlan', async () => {
    await onOverlay.up(theirs);
    await createService(theirs.host(1), 'ends', 1, { ...HTTPD, networks: [OVERLAY], isGlobal: true });
    await takeTurns(figures, runs, ['vxlan', ours, FLAT], ['swarm_overlay', theirs, OVERLAY]);
    await swarm.down(theirs);
  });
  await joinOthers(bed, ours);
  for (let round = 1; round <= runs; round++) await deploys(bed, figures, round);
}

/** Returns a bed of only these hosts. `host(1)` is the first of them; all else goes by a host's own index. */
function partOf(bed: Bed, ...indexes: number[]): Bed {
  const hosts = indexes.map((index) => bed.host(index));
  return { ...bed, hosts: () => hosts, host: (nth) => hosts[nth - 1]! };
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

type Side = [figure: string, bed: Bed, network: string];

async function takeTurns(figures: Figures, runs: number, ours: Side, theirs: Side): Promise<void> {
  const [own, peer] = [await meterOf(ours), await meterOf(theirs)];
  for (const [figure, unit, prefix] of [
    ['throughput', 'Gbit/s', ''],
    ['connections', '1/s', 'connections_'],
  ] as const) {
    for (let pair = 0; pair < PAIRS * runs; pair++) {
      // Each goes first in turn, since the second finds the machine as the first has left it.
      const speeds = new Map<Meter, number>();
      for (const meter of pair % 2 === 0 ? [own, peer] : [peer, own])
        speeds.set(meter, await meter[figure]());
      figures.add(`${figure}_${ours[0]}`, unit, speeds.get(own)!);
      figures.add(`${figure}_${theirs[0]}`, unit, speeds.get(peer)!);
      figures.add(`${prefix}${ours[0]}_vs_${theirs[0]}`, 'ratio', speeds.get(own)! / speeds.get(peer)!);
    }
  }
  for (const meter of [own, peer]) await meter.close();
}

const flat = shoalWith('--network', 'vxlan');
const onOverlay: Peer = {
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

/** Runs `run` with a container of the flat network on each host. */
async function besideFlat(bed: Bed, path: 'vxlan' | 'host-gw', run: () => Promise<void>): Promise<void> {
  const peer = shoalWith('--network', path);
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

/** Sets up plain routing by hand: a bridge on each host, and a route to that of the other. */
async function routeByHand(bed: Bed): Promise<void> {
  const hosts = [bed.host(1), bed.host(2)] as const;
  const subnet = (host: Host): string => `10.99.${host.index}.0/24`;
  for (const [host, other] of [hosts, hosts.toReversed() as [Host, Host]] as const) {
    const { index } = host;
    const options = ['--subnet', subnet(host), '--opt', 'com.docker.network.driver.mtu=1450'];
    ok(await bed.docker(index, 'network', 'create', ...options, '--opt', NO_MASQUERADE, BY_HAND));
    ok(await bed.exec(index, ['ip', 'route', 'replace', subnet(other), 'via', other.address]));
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

interface Meter {
  /** Gbit/s of one TCP connection */
  throughput(): Promise<number>;
  connections(): Promise<number>;
  close(): Promise<void>;
}

const sent = z.object({ end: z.object({ sum_received: z.object({ bits_per_second: z.number() }) }) });

async function meterOf([, bed, name]: Side): Promise<Meter> {
  const [from, to] = [await endOn(bed.host(1), name), await endOn(bed.host(2), name)];
  const close = await serve(bed, to);
  await until(`${to.address} answers`, THERE_MS, async () => (await wrk(bed, from, to)) > 0);
  return { throughput: () => iperf(bed, from, to), connections: () => wrk(bed, from, to), close };
}

/** Starts HAProxy in a container's network. The container's own server forks for each connection, which takes far longer than the network. */
async function serve(bed: Bed, end: End): Promise<() => Promise<void>> {
  const [config, pidFile] = [join(end.host.dir, 'server.cfg'), join(end.host.dir, 'server.pid')];
  const lines = [
    'global',
    'nbthread 1',
    'frontend web',
    'mode http',
    `bind :${SERVER_PORT}`,
    'http-request return',
  ];
  writeFileSync(config, `${lines.join('\n')}\n`);
  ok(await inside(bed, end, ['haproxy', '-D', '-f', config, '-p', pidFile]));
  return async () => void ok(await bed.exec(end.host.index, ['sh', '-c', 'kill "$(cat "$0")"', pidFile]));
}

async function iperf(bed: Bed, from: End, to: End): Promise<number> {
  const serving = inside(bed, to, ['iperf3', '--server', '--one-off']);
  const client = ['iperf3', '--client', to.address, '--time', `${SECONDS}`, '--json'];
  // iperf3 exits with 0 even if the server does not listen yet, so check its output.
  const { end } = await until('the server listens', THERE_MS, async () => {
    const { stdout } = await inside(bed, from, client);
    return sent.safeParse(JSON.parse(stdout)).data;
  });
  await serving;
  return end.sum_received.bits_per_second / 1e9;
}

async function endOn(host: Host, name: string): Promise<End> {
  const found = await until(`a container of ${name} on ${host.name}`, THERE_MS, async () =>
    (await runningOn(host)).find(({ NetworkSettings }) => NetworkSettings.Networks[name]?.IPAddress),
  );
  const { State } = pids.parse(await ask(host, 'GET', `/containers/${found.Id}/json`));
  return { host, pid: State.Pid, address: found.NetworkSettings.Networks[name]?.IPAddress ?? '' };
}

const pids = z.object({ State: z.object({ Pid: z.number() }) });

/** Runs a program of the host in the network of a container. */
const inside = (bed: Bed, { host, pid }: End, argv: string[]) =>
  bed.exec(host.index, ['nsenter', '--target', `${pid}`, '--net', ...argv]);

/** Returns requests a second, each on a new connection. */
async function wrk(bed: Bed, from: End, to: End): Promise<number> {
  const argv = [
    'wrk',
    '-t1',
    '-c8',
    `-d${SECONDS}`,
    '-H',
    'Connection: close',
    `http://${to.address}:${SERVER_PORT}/`,
  ];
  const { stdout } = await inside(bed, from, argv);
  return Number(/Requests\/sec: +([\d.]+)/.exec(stdout)?.[1] ?? 0);
}
