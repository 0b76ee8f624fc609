/**
 * Measures the time from a deploy until all replicas run, by the engines' start events: for shoal, for Docker
 * Swarm, and for containers started directly. shoal and Swarm have five hosts each, and swap them after each
 * round.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type Bed, prepareImages, raiseBed, until } from '../hosts/bed.ts';
import { cpuSeconds, untilMachineIsCalm } from './cost.ts';
import { countRunning, watchStarts } from './engines.ts';
import type { Figures } from './figures.ts';
import { floor } from './peers/floor.ts';
import type { Peer } from './peers/peer.ts';
import { shoal } from './peers/shoal.ts';
import { swarm } from './peers/swarm.ts';

const SIZES = [1, 10, 30, 60];
const START_MS = 120_000;
const GONE_MS = 60_000;
/**
 * Agents that have just started collect the garbage of their start and give memory back, which is no part of
 * a usual deploy.
 */
export const CALM_MS = 25_000;

export async function deploy(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const second = await raiseBed({ name: `${bed.name}-2`, hosts: bed.hosts().length });
  try {
    await prepareImages(second);
    for (let round = 1; round <= runs; round++)
      await (round % 2 === 1 ? compare(bed, second, round, figures) : compare(second, bed, round, figures));
  } finally {
    await second.down();
  }
}

/**
 * The machine's speed changes from minute to minute, so both sides run all the time and deploy each size in
 * turn.
 */
async function compare(ours: Bed, theirs: Bed, round: number, figures: Figures): Promise<void> {
  const sides = [[ours, shoal] as const, [theirs, swarm] as const];
  // Change the order each round, since the first one follows the floor.
  if (round % 2 === 0) sides.reverse();
  await Promise.all(sides.map(([bed, peer]) => peer.up(bed)));
  await pause(CALM_MS);
  for (const size of SIZES) {
    const taken = new Map<Peer, Taken>();
    for (const [bed, peer] of [[ours, floor] as const, ...sides])
      taken.set(peer, await take(bed, peer, size, round));
    report(figures, size, taken);
  }
  await Promise.all(sides.map(([bed, peer]) => peer.down(bed)));
}

interface Taken {
  seconds: number;
  /** processor time of all agents, and of all dockerds, which contain Swarm */
  agentsCpu: number;
  enginesCpu: number;
}

function report(figures: Figures, size: number, taken: ReadonlyMap<Peer, Taken>): void {
  const [ours, bare, theirs] = [shoal, floor, swarm].map((peer) => taken.get(peer)) as [Taken, Taken, Taken];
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
  await untilMachineIsCalm();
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
