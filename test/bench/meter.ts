/**
 * Measures throughput and new connections between two containers, on two routes that take turns each second.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { type Host, type Hosts, ok, until } from '../hosts/bed.ts';
import { ask, runningOn } from './engines.ts';
import type { Figures } from './figures.ts';

const PAIRS = 6;
const SECONDS = 1;
const SERVER_PORT = 8000;
/** Swarm may need more than half a minute for its overlay. */
export const THERE_MS = 90_000;
/** Within this time an agent has added a new container's link to the shortcut. */
export const WIRED_MS = 10_000;

/** A container at one end of the measurement. `pid` lets the host's tools enter its network. */
interface End {
  host: Host;
  pid: number;
  address: string;
}

export interface Route {
  /** part of the names of its figures */
  name: string;
  bed: Hosts;
  from: End;
  to: End;
}

/**
 * Adds the figures of both routes, and their ratios. `serve` must have started a server at the end of each.
 */
export async function takeTurns(figures: Figures, runs: number, own: Route, peer: Route): Promise<void> {
  for (const route of [own, peer])
    await until(`${route.to.address} answers`, THERE_MS, async () => (await wrk(route)).connections[0] > 0);
  for (const measure of [iperf, wrk]) await alternate(figures, runs, own, peer, measure);
}

/** The figures of one turn, each with its unit. */
type Turn = Record<string, [value: number, unit: string]>;

/** Adds what `measure` finds on each of two routes, and the ratios. */
export async function alternate(
  figures: Figures,
  runs: number,
  own: Route,
  peer: Route,
  measure: (route: Route) => Promise<Turn>,
): Promise<void> {
  for (let pair = 0; pair < PAIRS * runs; pair++) {
    // Each goes first in turn, since the second finds the machine as the first has left it.
    const turns = new Map<Route, Turn>();
    for (const route of pair % 2 === 0 ? [own, peer] : [peer, own]) turns.set(route, await measure(route));
    for (const [figure, [value, unit]] of Object.entries(turns.get(own)!)) {
      const [peerValue] = turns.get(peer)![figure]!;
      figures.add(`${figure}_${own.name}`, unit, value);
      figures.add(`${figure}_${peer.name}`, unit, peerValue);
      figures.add(`${figure}_${own.name}_vs_${peer.name}`, 'ratio', value / peerValue);
    }
  }
}

const sent = z.object({
  end: z.object({ sum_received: z.object({ bits_per_second: z.number(), bytes: z.number() }) }),
});

/**
 * Starts HAProxy in a container's network. The container's own server forks for each connection, which takes
 * far longer than the network.
 */
export async function serve({ bed, to: end }: Route): Promise<() => Promise<void>> {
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

/** Returns the processor time that this machine has used. Node's `cpus` lacks that of soft interrupts. */
function busySeconds(): number {
  const [, user, nice, system, , , hard, soft] = readFileSync('/proc/stat', 'utf8').split(/ +/, 8);
  return [user, nice, system, hard, soft].reduce((sum, ticks) => sum + Number(ticks), 0) / 100;
}

/** Measures one TCP connection: its speed, and what it carries for a second of processor time. */
export async function iperf({ bed, from, to }: Route, seconds = SECONDS, busy = busySeconds): Promise<Turn> {
  const before = busy();
  const serving = inside(bed, to, ['iperf3', '--server', '--one-off']);
  const client = ['iperf3', '--client', to.address, '--time', `${seconds}`, '--json'];
  // iperf3 exits with 0 even if the server does not listen yet, so check its output.
  const { end } = await until('the server listens', THERE_MS, async () => {
    const { stdout } = await inside(bed, from, client);
    return sent.safeParse(JSON.parse(stdout)).data;
  });
  await serving;
  return {
    throughput: [end.sum_received.bits_per_second / 1e9, 'Gbit/s'],
    per_processor_second: [end.sum_received.bytes / 1e6 / (busy() - before), 'MB'],
  };
}

export async function endOn(host: Host, name: string): Promise<End> {
  const found = await until(`a container of ${name} on ${host.name}`, THERE_MS, async () =>
    (await runningOn(host)).find(({ NetworkSettings }) => NetworkSettings.Networks[name]?.IPAddress),
  );
  const { State } = pids.parse(await ask(host, 'GET', `/containers/${found.Id}/json`));
  return { host, pid: State.Pid, address: found.NetworkSettings.Networks[name]?.IPAddress ?? '' };
}

const pids = z.object({ State: z.object({ Pid: z.number() }) });

/** Runs a program of the host in the network of a container. */
const inside = (bed: Hosts, { host, pid }: End, argv: string[]) =>
  bed.exec(host.index, ['nsenter', '--target', `${pid}`, '--net', ...argv]);

/** Returns requests a second, each on a new connection. */
async function wrk({ bed, from, to }: Route) {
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
  const rate = Number(/Requests\/sec: +([\d.]+)/.exec(stdout)?.[1] ?? 0);
  return { connections: [rate, '1/s'] } satisfies Turn;
}
