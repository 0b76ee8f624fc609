import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { constants } from 'node:os';

/**
 * Whether the process with this pid was started as `instance`, according to its command line. This works even
 * if the agent died before it could store the pid and start time.
 */
export function isProcessAlive(pid: number, instance: string): boolean {
  return commandLine(pid).includes(instance);
}

/** Empty if the process is gone or a zombie. */
function commandLine(pid: number): string {
  try {
    if (process.platform === 'linux') return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
    return execFileSync('ps', ['-o', 'command=', '-p', String(pid)], { encoding: 'utf8', stdio: 'pipe' });
  } catch {
    return '';
  }
}

/** Sends a signal to all processes of the group. The group may be gone already. */
export function signalProcessGroup(pid: number, signal: NodeJS.Signals | number): void {
  try {
    process.kill(-pid, signal);
  } catch (err) {
    if (!(err instanceof Error && 'code' in err && err.code === 'ESRCH')) throw err;
  }
}

/**
 * Kills the rest of a process group whose leader has exited. The kernel does not reuse the leader's pid while
 * the group has members. So if another process has that pid now, the group is empty.
 */
export function killOrphanedGroup(pid: number): void {
  if (commandLine(pid) === '') signalProcessGroup(pid, 'SIGKILL');
}

/** Accepts "SIGINT", "INT" or "2". Unknown names mean SIGTERM. */
export function signalNumber(name: string | undefined): number {
  const wanted = (name ?? 'SIGTERM').toUpperCase();
  if (/^\d+$/.test(wanted)) return Number(wanted);
  const full = wanted.startsWith('SIG') ? wanted : `SIG${wanted}`;
  const found = Object.entries(constants.signals).find(([signal]) => signal === full);
  return found?.[1] ?? constants.signals.SIGTERM;
}
