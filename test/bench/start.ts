/**
 * Measures how much longer `shoal ps` takes than Node with nothing to do. A clone, a package and Node take
 * turns.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs';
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
  const ps = (root: string): number => timeOf(join(root, 'cli/shoal'), 'ps', '--socket', host.shoalSocket);
  const installed = packageIn(join(host.dir, 'package'));
  // Not counted: the first run fills Node's cache of compiled code.
  for (const root of [REPO, installed]) ps(root);
  for (let turn = 0; turn < runs * TURNS; turn++) {
    const [ours, packaged, bare] = [ps(REPO), ps(installed), timeOf(NODE, '-e', '0')];
    figures.add('start_ps', 'ms', ours);
    figures.add('start_node', 'ms', bare);
    figures.add('start_ps_above_node', 'ms', ours - bare);
    figures.add('start_ps_package_above_node', 'ms', packaged - bare);
  }
}

/** Lays the bundle of this clone out as a package has it, which does not look for changed sources. */
function packageIn(root: string): string {
  cpSync(realpathSync(join(REPO, '.build/current')), root, { recursive: true });
  cpSync(join(REPO, 'cli/shoal'), join(root, 'cli/shoal'));
  mkdirSync(join(root, 'node_modules/.bin'), { recursive: true });
  symlinkSync(NODE, join(root, 'node_modules/.bin/node.v24'));
  return root;
}

function timeOf(program: string, ...args: string[]): number {
  const from = performance.now();
  const { status, stderr } = spawnSync(program, args, { env: { PATH: process.env.PATH } });
  if (status !== 0) throw new Error(`${program} failed: ${stderr}`);
  return performance.now() - from;
}
