import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { tryFlock } from './linux.ts';

const LOOK_MS = 50;

/**
 * Waits until no other process does this work on a mirror, and returns the function that unlocks. The child
 * of a killed agent may still be writing when the next agent starts.
 */
export async function lockMirror(home: string, work: 'receive' | 'patch'): Promise<() => void> {
  const fd = openSync(join(home, `${work}.lock`), 'a', 0o600);
  while (!tryFlock(fd)) await sleep(LOOK_MS);
  return () => closeSync(fd);
}
