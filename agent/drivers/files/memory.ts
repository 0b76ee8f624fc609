import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';

const TMPFS = 0x01021994;
const RAMFS = 0x858458f6;

const isMemory = (folder: string): boolean =>
  tryOr(false, () => [TMPFS, RAMFS].includes(statfsSync(folder).type));

/** Finds a folder on a tmpfs or ramfs for secrets in plain text. Throws one line if there is none: secrets are never written to a disk. */
export function secretsTmpfsFolder(runDir: string, host: string): string {
  if (isMemory(runDir)) return join(runDir, 'secrets');
  if (isMemory('/dev/shm')) return join('/dev/shm', `shoal-${host}`);
  throw new Error(`secrets need a tmpfs, and neither ${runDir} nor /dev/shm is one: mount one of them`);
}
