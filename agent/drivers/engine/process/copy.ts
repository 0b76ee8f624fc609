import { lstat, readlink } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import type { ContainerPathStat } from '../../../../protocol/base/contract/api.ts';
import { type ContainerCopyOptions, fileInfoSession } from '../copy.ts';
import type { ExecSession } from '../exec.ts';
import { processEngineExec } from './exec.ts';
import type { SupervisedProcess } from './supervise.ts';

/**
 * Copies files with `tar`, with the rights of the container's user. Processes share the files of the host.
 */
export async function processEngineCopy(
  container: SupervisedProcess,
  { action, path }: ContainerCopyOptions,
): Promise<ExecSession> {
  if (action === 'look') return fileInfoSession(await look(path));
  const command =
    action === 'read'
      ? ['tar', '-C', dirname(path), '-cf', '-', `./${basename(path)}`]
      : ['tar', '-C', path, '-xpf', '-'];
  return processEngineExec(container, { command, env: [], tty: false, input: action === 'write' });
}

async function look(path: string): Promise<ContainerPathStat | null> {
  const found = await lstat(path).catch(() => null);
  if (!found) return null;
  const target = found.isSymbolicLink() ? resolve(dirname(path), await readlink(path)) : null;
  const isFolder = found.isDirectory();
  const isSpecial = !isFolder && !found.isFile() && target === null;
  return { name: basename(path), isFolder, isSpecial, linkTarget: target };
}
