/** Freezes containers by the kernel's freezer, with cgroup v1 or v2 (rule M6). */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { accessSync, constants, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import { readKernelFile } from '../counters.ts';
import { parseCgroupPaths } from './cgroup.ts';

export interface FrozenCgroups {
  /** Unix ms */
  sinceMs: number;
  /** Returns true if all groups were still frozen. */
  thaw(): boolean;
}

/**
 * The guard thaws the groups when its input ends, as when the agent dies, and after some seconds, in case the
 * agent hangs. Arguments: the seconds, and the groups' files.
 */
const GUARD = `trap '' HUP INT TERM; seconds=$1; shift
thaw() { for file; do case $file in *.state) echo THAWED;; *) echo 0;; esac >"$file"; done; }
(sleep "$seconds"; thaw "$@") & read -r line; thaw "$@"; kill -s KILL 0`;

const isV1 = (file: string): boolean => file.endsWith('.state');

/** Returns the file that freezes a container; null if this process cannot write it. */
export function findFreezerFile(id: string, pid: number): string | null {
  const groups = parseCgroupPaths(id, readKernelFile(`/proc/${pid}/cgroup`));
  const [v1, v2] = [groups.get('freezer'), groups.get('')];
  if (v1 === undefined && v2 === undefined) return null;
  const file =
    v1 === undefined ? `/sys/fs/cgroup${v2}/cgroup.freeze` : `/sys/fs/cgroup/freezer${v1}/freezer.state`;
  try {
    accessSync(file, constants.W_OK);
    return file;
  } catch {
    return null;
  }
}

/** Sends SIGKILL to each process of a container, if this process can reach its group. */
export function killCgroup(id: string, pid: number): void {
  const file = findFreezerFile(id, pid);
  for (const one of file ? (readKernelFile(`${dirname(file)}/cgroup.procs`).match(/^[1-9]\d*$/gm) ?? []) : [])
    tryOr(false, () => process.kill(Number(one), 'SIGKILL'));
}

const isFrozen = (file: string): boolean =>
  isV1(file)
    ? readKernelFile(file).startsWith('FROZEN')
    : /^frozen 1$/m.test(readKernelFile(`${dirname(file)}/cgroup.events`));

/** False if the group is gone, since its container has ended. */
function set(file: string, isToFreeze: boolean): boolean {
  const [frozen, thawed] = isV1(file) ? ['FROZEN', 'THAWED'] : ['1', '0'];
  try {
    writeFileSync(file, isToFreeze ? frozen : thawed, { flag: 'r+' });
    return true;
  } catch {
    return false;
  }
}

/**
 * Resolves when all cgroups are frozen, or after `limitMs`: a process that waits for a slow disk cannot be
 * frozen.
 */
export async function freezeCgroups(files: readonly string[], limitMs: number): Promise<FrozenCgroups> {
  if (files.length === 0) return { sinceMs: Date.now(), thaw: () => true };
  const seconds = String(Math.ceil(limitMs / 1_000) + 1);
  const guard = spawn('sh', ['-c', GUARD, 'shoal-thaw', seconds, ...files], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  await once(guard, 'spawn');
  const [sinceMs, deadline] = [Date.now(), performance.now() + limitMs];
  let isStill = false;
  // With version 1, a process that forks meanwhile is frozen only by another write.
  while (!isStill && performance.now() < deadline && files.every((file) => set(file, true))) {
    isStill = files.every(isFrozen);
    if (!isStill) await sleep(1);
  }
  return {
    sinceMs,
    thaw() {
      const wasStill = isStill && files.every(isFrozen);
      for (const file of files) set(file, false);
      // The guard must not thaw the next freeze.
      if (guard.exitCode === null && guard.signalCode === null) process.kill(-guard.pid!, 'SIGKILL');
      guard.stdin.destroy();
      return wasStill;
    },
  };
}
