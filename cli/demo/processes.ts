/**
 * Finds and ends processes of this machine. Their command line identifies them, since process ids are reused.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr } from '../../protocol/base/failures/try-or.ts';

/** Command line of a process; empty if it has ended. */
export const commandLine = (pid: number): string => {
  if (!Number.isInteger(pid) || pid <= 0) return '';
  try {
    if (process.platform === 'linux') return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
    return execFileSync('ps', ['-o', 'command=', '-p', String(pid)], { encoding: 'utf8', stdio: 'pipe' });
  } catch {
    return '';
  }
};

/**
 * Sends SIGKILL to a process, or to a process group if `target` is negative. A missing process is no error.
 */
export const killHard = (target: number): void => {
  try {
    process.kill(target, 'SIGKILL');
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ESRCH')) throw error;
  }
};

/**
 * Lists the process groups of the running containers below an agent's data folder, from the process engine's
 * own files (agent/drivers/engine/README.md).
 */
export const processContainers = (dataDir: string): number[] => {
  const root = join(dataDir, 'containers');
  return foldersOf(root).flatMap((name) => {
    const folder = join(root, name);
    const { pid: noted, instance } = readJson(join(folder, 'state.json'));
    // An agent that died right after a start has not noted the process id, but the process has.
    const pid =
      typeof noted === 'number' ? noted : Number(readText(join(folder, 'raw', 'status')).split('\n')[0]);
    const isAlive = typeof instance === 'string' && commandLine(pid).includes(instance);
    return isAlive ? [pid] : [];
  });
};

const foldersOf = (root: string): string[] =>
  tryOr([], () => readdirSync(root).filter((name) => !name.startsWith('.')));

const readText = (file: string): string => tryOr('', () => readFileSync(file, 'utf8'));

const readJson = (file: string): { pid?: unknown; instance?: unknown } =>
  tryOr({}, () => ({ ...JSON.parse(readText(file)) }));
