/**
 * Measures the memory of agents that are in use for a long time: 60 tasks run, while other services are
 * deployed, updated and removed, and clients list tasks, read logs and run commands.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { Bed } from '../hosts/bed.ts';
import { tell } from '../hosts/mesh.ts';
import { deploy } from '../hosts/scenario.ts';
import { kilobytes } from './cost.ts';
import type { Figures } from './figures.ts';
import { HTTPD } from './peers/peer.ts';
import { shoalWith } from './peers/shoal.ts';

const TASKS = 60;
const ROUND_MS = 20_000;
const SAMPLE_MS = 2_000;

const compose = (replicas: number, round: number): string => `
services:
  app:
    image: ${HTTPD.image}
    command: [sh, -c, 'seq 5000; exec ${HTTPD.command.join(' ')}']
    stop_signal: ${HTTPD.stopSignal}
    environment: { ROUND: ${round} }
    deploy: { replicas: ${replicas} }
`;

/** 180 rounds take an hour. */
export async function soak(bed: Bed, rounds: number, figures: Figures): Promise<void> {
  await shoalWith().up(bed);
  await deploy(bed, 1, 'steady', compose(TASKS, 0));
  const pids = bed.status().flatMap(({ agentPid }) => agentPid ?? []);
  const from = performance.now();
  const quarter = (): number => Math.floor((performance.now() - from) / ((rounds * ROUND_MS) / 4)) + 1;
  const sampling = setInterval(() => {
    if (quarter() > 4) return;
    for (const pid of pids) {
      figures.add(`soak_rss_quarter_${quarter()}`, 'MB', kilobytes(pid, 'Rss') / 1024);
      figures.add(`soak_anonymous_quarter_${quarter()}`, 'MB', kilobytes(pid, 'Anonymous') / 1024);
    }
  }, SAMPLE_MS);
  let round = 0;
  try {
    while (quarter() <= 4) await Promise.all([use(bed, ++round), pause(ROUND_MS)]);
  } finally {
    clearInterval(sampling);
  }
  figures.add('soak_rounds', 'count', round);
  figures.add(
    'soak_last_vs_first',
    'ratio',
    figures.median('soak_rss_quarter_4') / figures.median('soak_rss_quarter_1'),
  );
}

/**
 * One round of use, through another host each time. A stack is deployed, updated in the next round, and then
 * removed.
 */
async function use(bed: Bed, round: number): Promise<void> {
  const host = bed.host((round % bed.hosts().length) + 1);
  const stack = `passing${Math.ceil(round / 2)}`;
  await deploy(bed, host.index, stack, compose(2, round));
  await tell(host, 'ps', '-a');
  await tell(host, 'events', '--since', '1m');
  await tell(host, 'logs', stack);
  await tell(host, 'logs', '--tail', '100', 'steady');
  await tell(host, 'exec', `steady_app.${(round % TASKS) + 1}`, 'seq', '200000');
  if (round % 2 === 0) await tell(host, 'rm', '--stack', stack);
}
