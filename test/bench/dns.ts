/**
 * Measures shoal's DNS beside dnsmasq, unbound and Docker's own resolver, with the same 1,000 services of 5
 * endpoints. All servers share one core and take turns in each round, so that ratios are of one moment. The
 * clients use the other core.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { askUdp } from '../dns/client.ts';
import { query } from '../hostile/dns-packets.ts';
import type { Bed } from '../hosts/bed.ts';
import { cpuSeconds } from './cost.ts';
import { p99Of, rateOf } from './dns/dnsperf.ts';
import {
  type Server,
  type Subject,
  startDnsmasq,
  startDocker,
  startSubject,
  startUnbound,
} from './dns/servers.ts';
import type { Order } from './dns/subject.ts';
import { names, questions } from './dns/zone.ts';
import type { Figures } from './figures.ts';

const SECONDS = 2;
const CHANGES = 50;
const DEATHS = 5;
/** lifetime of a thread before it is killed again: younger ones are replaced only after a growing pause */
const OLD_MS = 1_200;

export async function dns(bed: Bed, runs: number, figures: Figures): Promise<void> {
  await withServers(bed, async (folder, started) => {
    const ours = await started(startSubject());
    const plain = await started(startSubject('plain'));
    const peers = [startDnsmasq(folder), startUnbound(folder), startDocker(bed)].map(started);
    await compare([ours, plain], await Promise.all(peers), folder, runs, figures);
  });
  await dnsAlone(bed, runs, figures);
}

/** Measures what needs no other server. Those would only use the same core. */
export const dnsAlone = (bed: Bed, runs: number, figures: Figures): Promise<void> =>
  withServers(bed, async (folder, started) => {
    const ours = await started(startSubject());
    for (let i = 1; i <= CHANGES; i++) figures.add('change_visible', 'ms', await changeVisible(ours, i));
    for (let i = 0; i < DEATHS; i++) {
      figures.add('thread_back', 'ms', await threadBack(ours));
      await pause(OLD_MS);
    }
    ours.order({ kind: 'busy' });
    for (let round = 0; round <= runs; round++) {
      const p99 = await p99Of(ours, join(folder, 'A'), SECONDS);
      // Skip the first round, which warms up the new thread.
      if (round > 0) figures.add('busy_p99', 'ms', p99);
    }
  });

type Started = <S extends Server>(starting: Promise<S>) => Promise<S>;

/** Runs `act` and then stops all servers that it started. */
async function withServers(bed: Bed, act: (folder: string, started: Started) => Promise<void>) {
  // Use a folder that the bed's hosts see too.
  const folder = mkdtempSync(join(bed.host(1).dir, 'dns-'));
  const running: Server[] = [];
  try {
    for (const [type, text] of Object.entries(questions)) writeFileSync(join(folder, type), text);
    await act(folder, async (starting) => {
      const server = await starting;
      running.push(server);
      return server;
    });
  } finally {
    for (const server of running) server.stop();
    rmSync(folder, { recursive: true });
  }
}

/** Measures answers a second of all servers. The first round only warms them up. */
async function compare(ours: Server[], peers: Server[], folder: string, runs: number, figures: Figures) {
  for (let round = 0; round <= runs; round++) {
    for (const type of ['A', 'SRV']) {
      const rates = new Map<string, number>();
      // dnsmasq cannot read SRV records from a hosts file, and Docker has none.
      const asked = [...ours, ...peers].filter(
        ({ name }) => type === 'A' || !['dnsmasq', 'docker'].includes(name),
      );
      for (const server of round % 2 === 1 ? asked : asked.toReversed()) {
        const before = cpuSeconds(server.pid);
        const { perSecond, answered } = await rateOf(server, join(folder, type), SECONDS);
        const cpuUs = ((cpuSeconds(server.pid) - before) * 1e6) / answered;
        if (round === 0) continue;
        rates.set(server.name, perSecond);
        const who = server.name === 'shoal' ? '' : `_${server.name}`;
        figures.add(`${type.toLowerCase()}_rate${who}`, '1/s', perSecond);
        figures.add(`cpu_us_per_answer${type === 'A' ? '' : '_srv'}${who}`, 'us', cpuUs);
      }
      for (const mine of ours)
        for (const { name } of round === 0 ? [] : peers.filter((peer) => rates.has(peer.name)))
          figures.add(
            `${type.toLowerCase()}_rate${mine.name === 'shoal' ? '' : '_plain'}_vs_${name}`,
            'ratio',
            (rates.get(mine.name) ?? 0) / (rates.get(name) ?? 0),
          );
    }
  }
}

/** Milliseconds from a change in the main thread to the new answer. */
async function changeVisible(ours: Subject, shift: number): Promise<number> {
  const asked = query(names[0] ?? '');
  const first = async () => String((await askUdp(ours.port, asked)).answers.map(({ data }) => data).sort());
  const before = await first();
  const done = doneBy(ours, { kind: 'change', shift });
  while ((await first()) === before);
  const seenNs = process.hrtime.bigint();
  return msBetween(await done, seenNs);
}

/** Milliseconds from the end of the DNS thread to the first answer of its replacement. */
async function threadBack(ours: Subject): Promise<number> {
  const asked = query(names[0] ?? '');
  const doneNs = await doneBy(ours, { kind: 'die' });
  while (!(await askUdp(ours.port, asked, 20).catch(() => undefined)));
  return msBetween(doneNs, process.hrtime.bigint());
}

/** Time at which the DNS process has carried out the order, by a clock that all processes share. */
async function doneBy(ours: Subject, order: Order): Promise<bigint> {
  const told = ours.told();
  ours.order(order);
  const said = await told;
  return 'doneNs' in said ? BigInt(said.doneNs) : 0n;
}

const msBetween = (fromNs: bigint, toNs: bigint): number => Number(toNs - fromNs) / 1e6;
