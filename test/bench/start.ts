/** Measures how much longer `shoal ps` takes than Node with nothing to do. Both take turns. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { NODE, REPO } from '../hosts/agent.ts';
import { type Bed, until } from '../hosts/bed.ts';
import { HEAL_MS } from '../hosts/scenario.ts';
import { runningOn } from './engines.ts';
import type { Figures } from './figures.ts';
import { shoal } from './peers/shoal.ts';

const TURNS = 10;

export async function start(bed: Bed, runs: number, figures: Figures): Promise<void> {
  await shoal.up(bed);
  await shoal.create(bed, 'web', 3);
  const host = bed.host(1);
  await until('web runs', HEAL_MS, async () => (await runningOn(host)).length === 3);
  const ps = (): number => timeOf(join(REPO, 'cli/shoal'), 'ps', '--socket', host.shoalSocket);
  // Not counted: the first run fills Node's cache of compiled code.
  ps();
  for (let turn = 0; turn < runs * TURNS; turn++) {
    const [ours, bare] = [ps(), timeOf(NODE, '-e', '0')];
    figures.add('start_ps', 'ms', ours);
    figures.add('start_node', 'ms', bare);
    figures.add('start_ps_above_node', 'ms', ours - bare);
  }
}

function timeOf(program: string, ...args: string[]): number {
  const from = performance.now();
  const { status, stderr } = spawnSync(program, args, { env: { PATH: process.env.PATH } });
  if (status !== 0) throw new Error(`${program} failed: ${stderr}`);
  return performance.now() - from;
}
