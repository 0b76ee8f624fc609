/**
 * Measures what a mesh at rest with 30 containers costs each host, above an engine that runs them alone.
 * shoal, Docker Swarm and those engines have hosts of their own, and are measured in the same minutes.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type Bed, prepareImages, raiseBed, until } from '../hosts/bed.ts';
import { type Cost, costSince, kilobytes, look } from './cost.ts';
import { countRunning } from './engines.ts';
import type { Figures } from './figures.ts';
import { THERE_MS } from './meter.ts';
import { onOverlay } from './network.ts';
import { floor } from './peers/floor.ts';
import type { Peer } from './peers/peer.ts';
import { shoalWith } from './peers/shoal.ts';

const CONTAINERS = 30;
/** with default settings, so with the overlay network */
const shoal = shoalWith();
/** waits after the start until everything has warmed up, then measures for `WINDOW_MS` */
const CALM_MS = 30_000;
const WINDOW_MS = 60_000;

export async function idle(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const raised: Bed[] = [];
  async function runBeside(peer: Peer): Promise<Bed> {
    const other = await raiseBed({ name: `${bed.name}-${raised.length + 2}`, hosts: bed.hosts().length });
    raised.push(other);
    await prepareImages(other);
    return runOn(other, peer);
  }
  try {
    await runOn(bed, shoal);
    const ofSwarm = await runBeside(onOverlay);
    const ofFloor = await runBeside(floor);
    await pause(CALM_MS);
    for (let round = 1; round <= runs; round++) {
      const [ours, theirs, bare] = await Promise.all([measure(bed), measure(ofSwarm), measure(ofFloor)]);
      report(figures, '', ours, bare);
      report(figures, 'swarm_', theirs, bare);
      const ratio = (ours.cpuSPerMin - bare.cpuSPerMin) / (theirs.cpuSPerMin - bare.cpuSPerMin);
      figures.add('idle_cpu_vs_swarm', 'ratio', ratio);
      for (const { index } of bed.hosts())
        figures.add('idle_agent_rss', 'MB', kilobytes(bed.agentPid(index), 'Rss') / 1024);
    }
  } finally {
    await Promise.all(raised.map((other) => other.down()));
  }
}

async function runOn(bed: Bed, peer: Peer): Promise<Bed> {
  await peer.up(bed);
  await peer.create(bed, 'idle', CONTAINERS);
  await until('all containers run', THERE_MS, async () => (await countRunning(bed.hosts())) === CONTAINERS);
  return bed;
}

/** Returns the mean of all hosts. */
async function measure(bed: Bed): Promise<Cost> {
  const before = bed.hosts().map(({ index }) => look(bed, index));
  const from = performance.now();
  await pause(WINDOW_MS);
  const minutes = (performance.now() - from) / 60_000;
  const costs = bed.hosts().map(({ index }, at) => costSince(before[at], look(bed, index), minutes));
  const mean = (of: (cost: Cost) => number): number =>
    costs.reduce((sum, cost) => sum + of(cost), 0) / costs.length;
  return {
    rssMb: mean(({ rssMb }) => rssMb),
    pssMb: mean(({ pssMb }) => pssMb),
    cpuSPerMin: mean(({ cpuSPerMin }) => cpuSPerMin),
    bytesPerS: mean(({ bytesPerS }) => bytesPerS),
  };
}

function report(figures: Figures, prefix: string, cost: Cost, bare: Cost): void {
  figures.add(`${prefix}idle_rss`, 'MB', cost.rssMb - bare.rssMb);
  figures.add(`${prefix}idle_pss`, 'MB', cost.pssMb - bare.pssMb);
  figures.add(`${prefix}idle_cpu`, 's/min', cost.cpuSPerMin - bare.cpuSPerMin);
  figures.add(`${prefix}idle_bytes`, 'B/s', cost.bytesPerS - bare.bytesPerS);
}
