/** Checks the folders of this host's state: they must be writable and used by one agent alone. */
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import { acquireProcessLock } from '../base/system/process-lock.ts';
import { SettingsError } from './settings.ts';

const REASONS: Readonly<Record<string, string>> = {
  EACCES: 'this user may not write there',
  EPERM: 'this user may not write there',
  EROFS: 'its file system is read-only',
  ENOSPC: 'its disk is full',
  EEXIST: 'a file is in the way',
  ENOTDIR: 'a file is in the way',
};

export function checkWritable(flag: string, dir: string, mode: number): void {
  try {
    // Look for the nearest folder that exists: Node's recursive mkdir never returns under /proc.
    let there = resolve(dir);
    while (!existsSync(there)) there = dirname(there);
    accessSync(there, constants.W_OK);
    if (/^\/(proc|sys)(\/|$)/.test(there)) throw new Error('no file can be created there');
    mkdirSync(dir, { recursive: true, mode });
    accessSync(dir, constants.W_OK);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : '';
    const why = REASONS[code] ?? (error instanceof Error ? error.message : String(error));
    const text = `--${flag} ${dir} cannot be used: ${why}; run as root or use another folder`;
    // A wrong flag needs an operator, so the service manager must not retry. A full or failing disk may
    // recover.
    throw ['EROFS', 'ENOSPC', 'EIO'].includes(code) ? new Error(text) : new SettingsError(text);
  }
}

/** Folders that other programs need too. */
const SHARED = /^\/(dev\/shm|etc|home|media|mnt|opt|run|srv|tmp|usr(\/local)?|var(\/(lib|local|tmp))?)?$/;
const STICKY = 0o1000;

/**
 * Closes the data folder to other users, since it holds the host's key and the services' environment
 * variables. Returns a warning if the folder stays open.
 */
export function makeFolderPrivate(dir: string): string | null {
  const { mode } = statSync(dir);
  if ((mode & 0o777) === 0o700) return null;
  const open = `other users can access --data-dir ${dir}`;
  if (mode & STICKY || SHARED.test(realpathSync(dir)))
    return `${open}, and other programs need that folder too: give the agent a folder of its own`;
  try {
    chmodSync(dir, 0o700);
    return null;
  } catch (error) {
    return `${open}: run chmod 700 on it (${Object(error).code})`;
  }
}

/**
 * Locks a folder until this process ends. The store has its own lock, but a host that is in no mesh yet has
 * no store.
 */
export async function lockDataDir(dir: string): Promise<void> {
  if (process.platform !== 'linux') return;
  // Name the lock by the inode: containers may see one folder under several paths, or several folders under
  // one path. The folder stays open, or after its deletion the kernel could give its inode, and this lock, to
  // another one.
  const { dev, ino } = fstatSync(openSync(dir, 'r'));
  const { holder } = await acquireProcessLock(`shoal-data-${dev}-${ino}`);
  if (holder !== null)
    throw new Error(
      `another agent${holder} is running on --data-dir ${dir}: stop it first, or give this one a folder of its own`,
    );
}
