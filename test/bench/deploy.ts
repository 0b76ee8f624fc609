/**
 * Measures the time from a deploy until all replicas run, by the engines' start events: for shoal, for Docker Swarm on the
 * same engines, and for containers started directly. Each round measures all of them, so that ratios are of one moment.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type Bed, until } from '../hosts/bed.ts';
import { cpuSeconds } from './cost.ts';
import { countRunning, watchStarts } from './engines.ts';
import type { Figures } from './figures.ts';
import { floor } from './peers/floor.ts';
import type { Peer } from './peers/peer.ts';
import { shoal } from './peers/shoal.ts';
import { swarm } from './peers/swarm.ts';

const SIZES = [1, 10, 30, 60];
const START_MS = 120_000;
const GONE_MS = 60_000;
/** Agents that have just started collect the garbage of their start and give memory back, which is no part of a usual deploy. */
export const CALM_MS = 25_000;

export async function deploy(bed: Bed, runs: number, figures: Figures): Promise<void> {
  for (let round = 1; round <= runs; round++) {
    // Change the order each round, since the first one has colder caches.
    const peers = round % 2 === 1 ? [shoal, swarm] : [swarm, shoal];
    const taken = new Map<string, Taken>();
    for (const peer of [floor, ...peers]) {
      await peer.up(bed);
      if (peer !== floor) await pause(CALM_MS);
      for (const size of SIZES) taken.set(`${peer.name} ${size}`, await take(bed, peer, size, round));
      await peer.down(bed);
    }
    for (const size of SIZES) report(figures, size, taken);
  }
}

interface Taken {
  seconds: number;
  /** processor time of all agents, and of all dockerds, which contain Swarm */
  agentsCpu: number;
  enginesCpu: number;
}

function report(figures: Figures, size: number, taken: ReadonlyMap<string, Taken>): void {
  const [ours, bare, theirs] = [shoal, floor, swarm].map(({ name }) => taken.get(`${name} ${size}`)) as [
    Taken,
    Taken,
    Taken,
  ];
  figures.add(`deploy_${size}`, 's', ours.seconds);
  figures.add(`deploy_${size}_floor`, 's', bare.seconds);
  figures.add(`deploy_${size}_swarm`, 's', theirs.seconds);
  figures.add(`deploy_${size}_vs_floor`, 'ratio', ours.seconds / bare.seconds);
  figures.add(`deploy_${size}_vs_swarm`, 'ratio', ours.seconds / theirs.seconds);
  if (size !== SIZES.at(-1)) return;
  figures.add(`deploy_${size}_cpu_agents`, 's', ours.agentsCpu);
  figures.add(`deploy_${size}_cpu_engines`, 's', ours.enginesCpu);
  figures.add(`deploy_${size}_cpu_engines_floor`, 's', bare.enginesCpu);
  figures.add(`deploy_${size}_cpu_engines_swarm`, 's', theirs.enginesCpu);
  figures.add(`deploy_${size}_cpu_vs_swarm`, 'ratio', (ours.agentsCpu + ours.enginesCpu) / theirs.enginesCpu);
}

/** Returns the time in seconds. */
export const measure = async (bed: Bed, peer: Peer, size: number, round: number): Promise<number> =>
  (await take(bed, peer, size, round)).seconds;

async function take(bed: Bed, peer: Peer, size: number, round: number): Promise<Taken> {
  const service = `bench${round}x${size}`;
  const agents = bed.status().flatMap(({ agentPid }) => agentPid ?? []);
  const engines = bed.hosts().map(({ index }) => bed.enginePid(index));
  const cpuOf = (pids: number[]): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const starts = await watchStarts(bed.hosts());
  try {
    const [agentsBefore, enginesBefore, from] = [cpuOf(agents), cpuOf(engines), performance.now()];
    await peer.create(bed, service, size);
    const at = await starts.nth(size, START_MS);
    return {
      seconds: (at - from) / 1000,
      agentsCpu: cpuOf(agents) - agentsBefore,
      enginesCpu: cpuOf(engines) - enginesBefore,
    };
  } finally {
    starts.stop();
    await peer.remove(bed, service);
    await until(`${service} is gone`, GONE_MS, async () => (await countRunning(bed.hosts())) === 0);
  }
}
