// Counts processor time by control groups, which also see daemons and processes that have ended.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const FIRST_VERSION = '/sys/fs/cgroup/cpuacct';
const isFirstVersion = existsSync(FIRST_VERSION);
const ROOT = isFirstVersion ? FIRST_VERSION : '/sys/fs/cgroup';
const FILES = join(ROOT, 'shoal-test-files');

/** Docker puts containers into groups of their bed, so they are not counted in the group of this process. */
let containersMs = 0;

function usedMs(group: string): number {
  if (!existsSync(group)) return 0;
  if (isFirstVersion) return Number(readFileSync(join(group, 'cpuacct.usage'), 'utf8')) / 1e6;
  const micros = /^usage_usec (\d+)/.exec(readFileSync(join(group, 'cpu.stat'), 'utf8'))?.[1];
  return Number(micros) / 1e3;
}

/** Adds the time of a bed's containers to the count. Call it before their group is removed. */
export function countContainers(path: string): void {
  containersMs += usedMs(join(ROOT, path));
}

/** Removes the groups of processes that have ended. */
function removeOldGroups(): void {
  const ended = readdirSync(FILES).filter((name) => /^\d+$/.test(name) && !existsSync(`/proc/${name}`));
  for (const name of ended) {
    try {
      rmdirSync(join(FILES, name));
    } catch {
      // The hosts of a killed test still run in it, or another file has just removed it.
    }
  }
}

/**
 * Starts to count the time of this process and its future children. Returns a function that reads the count.
 */
export function startCounting(): () => number {
  const group = join(FILES, String(process.pid));
  mkdirSync(group, { recursive: true });
  writeFileSync(join(group, 'cgroup.procs'), String(process.pid));
  removeOldGroups();
  const totalMs = (): number => usedMs(group) + containersMs;
  const before = totalMs();
  return () => Math.round(totalMs() - before);
}
