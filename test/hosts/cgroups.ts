// The control groups of a bed's containers, which the kernel keeps after a host was killed.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr } from '../../protocol/base/failures/try-or.ts';
import { countContainers } from './processor-time.ts';
import { HEAL_MS, until } from './run.ts';

const ROOT = '/sys/fs/cgroup';
const BEDS = 'shoal-beds';

/** Returns the path, below each hierarchy's root, of the groups of one host's containers. */
export function cgroupOf(bedName: string, index: number): string {
  return `${BEDS}/${bedName}/h${index}`;
}

/** Removes the groups of one host, or of the whole bed. Their processes must have ended. */
export async function removeCgroups(bedName: string, index?: number): Promise<void> {
  const path = index === undefined ? `${BEDS}/${bedName}` : cgroupOf(bedName, index);
  if (index === undefined) countContainers(path);
  for (const group of groupsAt(path)) await until(`${group} is empty`, HEAL_MS, () => removed(group));
  if (index === undefined) weighParent();
}

/** Removes the group that holds those of all beds. */
export function removeParentCgroup(): void {
  for (const group of groupsAt(BEDS)) {
    try {
      rmdirSync(group);
    } catch {
      // Another bed has just started or ended.
    }
  }
}

/**
 * Lets paused containers continue. With version 1 of control groups a frozen process cannot die, not even by
 * SIGKILL.
 */
export function thawCgroups(bedName: string, index: number): void {
  for (const host of groupsAt(cgroupOf(bedName, index))) {
    const frozen = directoriesIn(host).map((container) => join(host, container, 'freezer.state'));
    for (const file of frozen) if (existsSync(file)) writeFileSync(file, 'THAWED');
  }
}

/**
 * Lists the groups at a path. Version 2 has one hierarchy at the root, version 1 has one for each controller
 * below it.
 */
function groupsAt(path: string): string[] {
  const roots = [ROOT, ...directoriesIn(ROOT).map((name) => join(ROOT, name))];
  return roots.map((root) => join(root, path)).filter((group) => existsSync(group));
}

/** Removes a group. False: it is still busy, which may last a moment after its last process has ended. */
function removed(group: string): boolean {
  try {
    for (const child of directoriesIn(group)) if (!removed(join(group, child))) return false;
    rmdirSync(group);
    return true;
  } catch {
    return !existsSync(group);
  }
}

function directoriesIn(path: string): string[] {
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => entry.name);
}

/** Gives a process, and the children that it starts from now on, this share of one core. */
export function throttle(bedName: string, index: number, pid: number, share: number): void {
  const isFirstVersion = existsSync(join(ROOT, 'cpu', 'cpu.cfs_quota_us'));
  const group = join(ROOT, isFirstVersion ? 'cpu' : '', cgroupOf(bedName, index), 'throttled');
  mkdirSync(group, { recursive: true });
  // The kernel's period is 100 ms.
  const micros = Math.round(share * 100_000);
  writeFileSync(join(group, isFirstVersion ? 'cpu.cfs_quota_us' : 'cpu.max'), `${micros}`);
  writeFileSync(join(group, 'cgroup.procs'), `${pid}`);
}

/**
 * Sets the weight of a bed's containers until the bed is down. By default those of all beds together weigh as
 * much as one agent, engine or command, so on a busy machine an application under constant load would starve.
 */
export function weighContainers(bedName: string, weight: number): void {
  const { parent, file, unit } = weightFiles();
  const group = join(parent, bedName);
  mkdirSync(group, { recursive: true });
  if (existsSync(join(group, file))) writeFileSync(join(group, file), `${weight * unit}`);
  weighParent();
}

function weightFiles() {
  const isFirstVersion = existsSync(join(ROOT, 'cpu', 'cpu.shares'));
  return isFirstVersion
    ? { parent: join(ROOT, 'cpu', BEDS), file: 'cpu.shares', unit: 1_024 }
    : { parent: join(ROOT, BEDS), file: 'cpu.weight', unit: 100 };
}

/** Gives the group of all beds the weight of the heaviest. Other beds may end meanwhile. */
function weighParent(): void {
  const { parent, file, unit } = weightFiles();
  const weightOf = (bed: string): number =>
    tryOr(unit, () => Number(readFileSync(join(parent, bed, file), 'utf8')));
  const weights = tryOr([], () => directoriesIn(parent)).map(weightOf);
  tryOr(undefined, () => writeFileSync(join(parent, file), `${Math.max(unit, ...weights)}`));
}
