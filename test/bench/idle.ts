/** Measures what a mesh at rest costs each host, above its engine alone, for shoal and Docker Swarm. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Bed } from '../hosts/bed.ts';
import { type Cost, costSince, look } from './cost.ts';
import type { Figures } from './figures.ts';
import { shoalWith } from './peers/shoal.ts';
import { swarm } from './peers/swarm.ts';

/** with default settings, so with the overlay network */
const shoal = shoalWith();
/** waits after the start until everything has warmed up, then measures for `WINDOW_MS` */
const CALM_MS = 30_000;
const WINDOW_MS = 60_000;

export async function idle(bed: Bed, runs: number, figures: Figures): Promise<void> {
  for (let round = 1; round <= runs; round++) {
    const bare = await measure(bed);
    await shoal.up(bed);
    report(figures, '', await measure(bed), bare);
    await shoal.down(bed);
    await swarm.up(bed);
    report(figures, 'swarm_', await measure(bed), bare);
    await swarm.down(bed);
  }
}

/** Returns the mean of all hosts. */
async function measure(bed: Bed): Promise<Cost> {
  await pause(CALM_MS);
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
