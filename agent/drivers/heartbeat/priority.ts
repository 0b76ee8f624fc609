import { readlinkSync } from 'node:fs';
import { constants, setPriority } from 'node:os';

/** Raises the priority of the calling thread alone. Needs Linux and root or CAP_SYS_NICE; otherwise nothing changes. */
export function raiseThreadPriority(): void {
  try {
    const thread = Number(readlinkSync('/proc/thread-self').split('/').at(-1));
    if (Number.isInteger(thread)) setPriority(thread, constants.priority.PRIORITY_HIGH);
  } catch {
    // Heartbeats are still sent, but may be late on a busy machine.
  }
}
