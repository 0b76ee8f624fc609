/** Identifies each boot of the machine (rule C4) and each start of the agent. */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startCountAbove } from '../../../protocol/membership/heartbeat/types.ts';
import { writeStateFile } from '../state-file.ts';

const KERNEL_BOOT_ID = '/proc/sys/kernel/random/boot_id';

/**
 * Combines the kernel's boot id with a marker file of our own, since test hosts in namespaces share one
 * kernel and boot separately.
 */
export function readBootId(runDir: string): string {
  const kernel = existsSync(KERNEL_BOOT_ID) ? readFileSync(KERNEL_BOOT_ID, 'utf8').trim() : 'no-boot-id';
  const path = join(runDir, 'boot-id');
  mkdirSync(runDir, { recursive: true, mode: 0o755 });
  if (!existsSync(path)) writeFileSync(path, randomUUID());
  return `${kernel}/${readFileSync(path, 'utf8').trim()}`;
}

/**
 * Returns a number that rises with every start of the agent, so that heartbeats of earlier starts cannot be
 * replayed. The number is kept beside the key, as the store may be lost. If the file is lost too, the clock's
 * seconds raise it.
 */
export function incrementStartCount(dataDir: string, wall: number): number {
  const starts = Math.max(storedStarts(dataDir) + 1, Math.floor(wall / 1000));
  keepStarts(dataDir, starts);
  return starts;
}

/**
 * Raises the start count above the count that another host has used with this host's key. False: the file
 * could not be written.
 */
export const raiseStoredStartCount = (dataDir: string, told: number): boolean =>
  keepStarts(dataDir, startCountAbove(storedStarts(dataDir), told));

const startsPath = (dataDir: string): string => join(dataDir, 'starts');

function storedStarts(dataDir: string): number {
  const path = startsPath(dataDir);
  const last = existsSync(path) ? Number(readFileSync(path, 'utf8')) : 0;
  return Number.isSafeInteger(last) ? last : 0;
}

function keepStarts(dataDir: string, starts: number): boolean {
  try {
    writeStateFile(startsPath(dataDir), `${starts}\n`);
    return true;
  } catch {
    // The disk may be full. The next start then takes its count from the clock.
    return false;
  }
}
