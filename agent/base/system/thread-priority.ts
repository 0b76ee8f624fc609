import { readlinkSync } from 'node:fs';
import { setPriority } from 'node:os';
import { basename } from 'node:path';

/** Raises the priority of the calling thread alone. Needs Linux and root or CAP_SYS_NICE. */
export function raiseThreadPriority(priority: number): void {
  try {
    setPriority(Number(basename(readlinkSync('/proc/thread-self'))), priority);
  } catch {
    // The thread keeps its normal priority, and may be late on a busy machine.
  }
}
