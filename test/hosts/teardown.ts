// Takes a bed down, even if the run that raised it was killed halfway.
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { restoreBridgeFilter } from './bridge-filter.ts';
import { removeCgroups, removeParentCgroup } from './cgroups.ts';
import { removeBridge } from './network.ts';
import { findInits, powerOff } from './power.ts';
import { must } from './run.ts';
import { bedDir, load, releaseSubnet, reservingBeds, subnetsOf } from './state.ts';
import { hangUp } from './vm/line.ts';

/**
 * Ends every process of a bed, and deletes its links, control groups and folder. It finds them by the name
 * alone, so it also works after a crash, or when nothing is left.
 */
export async function tearDown(name: string): Promise<void> {
  const folder = bedDir(name);
  await Promise.all(findInits(name).map((init) => powerOff(name, init)));
  await hangUp(folder);
  for (const subnet of subnetsOf(name)) await removeBridge(subnet);
  await restoreBridgeFilter();
  await removeCgroups(name);
  await keepLogs(folder);
  await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  // Release the subnet last: until then no other bed can take it while old links may exist.
  for (const subnet of subnetsOf(name)) releaseSubnet(subnet);
  if (reservingBeds().length === 0) removeParentCgroup();
}

/** Throws if another running process has raised the bed: two must not use one name at once. */
export function checkNotInUse(name: string): void {
  if (!existsSync(bedDir(name))) return;
  let owner: { pid: number; startTicks: string };
  try {
    ({ owner } = load(name));
  } catch {
    return; // a crash left it without a readable state
  }
  if (owner.pid !== process.pid && startTicksOf(owner.pid) === owner.startTicks) {
    throw new Error(`bed ${name} belongs to process ${owner.pid}, which runs: use another name or end it`);
  }
}

/**
 * Returns when a process started, in kernel ticks since boot. Empty: it has ended, even if it was not reaped
 * yet.
 */
export function startTicksOf(pid: number): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return fields[0] === 'Z' ? '' : (fields[19] ?? '');
  } catch {
    return '';
  }
}

const NOT_KEPT = ['*.sock', '*.xfs', '*.raw', 'docker', 'node_modules', 'postgres-clients'];

/**
 * With `SHOAL_TEST_LOGS`, copies the logs, events and stores of a bed to that folder, so that failures can be
 * examined.
 */
async function keepLogs(folder: string): Promise<void> {
  const to = process.env.SHOAL_TEST_LOGS;
  if (to === undefined || !existsSync(folder)) return;
  mkdirSync(to, { recursive: true });
  // tar also copies names that are not UTF-8.
  const copy = 'from=$1; shift; tar -c -C "$from" "$@" | tar -x -C "$0"';
  const excluded = NOT_KEPT.map((pattern) => `--exclude=${pattern}`);
  await must(['sh', '-c', copy, to, dirname(folder), ...excluded, basename(folder)]);
}
