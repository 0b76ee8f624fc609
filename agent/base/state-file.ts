/** Replaces a small file of state, so that a reader finds the old text or the new one, and never a part. */
import { closeSync, fsyncSync, openSync, renameSync, writeFileSync } from 'node:fs';
import { open, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

/** `sync` waits for the disk, so that the file also survives a power cut. */
export function writeStateFile(path: string, text: string, { mode = 0o666, sync = false } = {}): void {
  writeFileSync(`${path}.new`, text, { mode, flush: sync });
  renameSync(`${path}.new`, path);
  if (!sync) return;
  const folder = openSync(dirname(path), 'r');
  try {
    fsyncSync(folder);
  } finally {
    closeSync(folder);
  }
}

/** Like `writeStateFile` with `sync` and mode 0600, but a busy disk does not block the process. */
export async function writeStateFileAsync(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text, { mode: 0o600, flush: true });
  await rename(`${path}.new`, path);
  await syncFolder(dirname(path));
}

/** Waits until the names in the folder are on the disk. */
export async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, 'r');
  await handle.sync().finally(() => handle.close());
}
