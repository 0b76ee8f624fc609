// Gives a host an xfs file system for its engine's data. The machine's own file system may have no reflinks.
import { existsSync, mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runInside } from './power.ts';
import { must, ok } from './run.ts';
import { setUp } from './setup.ts';
import type { Host } from './state.ts';

const DISK_BYTES = 16 * 1024 ** 3;

export const diskOf = (host: Host): string => join(host.dir, 'docker.xfs');

/** Formats a new sparse file, which `mount -o loop` takes. */
export async function makeXfs(file: string): Promise<void> {
  const ready = await setUp(console.error, ['mkfs.xfs']);
  if (!ready.ok) throw new Error(ready.why);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, '');
  truncateSync(file, DISK_BYTES);
  await must(['mkfs.xfs', '-q', '-m', 'reflink=1', file]);
}

/**
 * Mounts the host's disk if it has one. Only the host sees the mount, which ends with its power. The disk is
 * the whole data root, since dockerd binds that folder onto itself and so hides any mount below it.
 */
export async function mountDisk(host: Host, initPid: number): Promise<void> {
  if (!existsSync(diskOf(host))) return;
  const mount = ['mount', '--mkdir', '-o', 'loop', diskOf(host), join(host.dir, 'docker')];
  ok(await runInside(initPid, mount), `${host.name}: mount`);
}
