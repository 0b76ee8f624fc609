import { createTrailerBuilder, FAILED_BACKUP_TRAILER } from '../../between/bulk/trailer.ts';
import type { Engine, VolumeFreeze } from '../../drivers/engine/engine.ts';
import { spawnTarCreate } from './tar.ts';

/**
 * Timeout for a reader that takes no data, such as a suspended program. After that the paused tasks resume.
 */
const TIMEOUT_MS = 60_000;

export async function expectVolume(engine: Engine, volume: string): Promise<void> {
  const [found] = await engine.volumes([volume], false);
  if (!found) throw new Error(`this host has no volume ${volume}`);
}

/** Yields the files of a volume as `packFiles` does. */
export async function* packVolume(
  engine: Engine,
  volume: string,
  freeze: Omit<VolumeFreeze, 'commit'>,
  over: AbortSignal,
): AsyncGenerator<Buffer> {
  yield* packFiles(await engine.volumeFolder(volume), freeze, over);
}

/**
 * Yields the files of a folder as a tar with a trailer. Throws a one-line error if a task may have written
 * meanwhile, and as soon as `over` aborts.
 */
export async function* packFiles(
  folder: string,
  freeze: Omit<VolumeFreeze, 'commit'>,
  over: AbortSignal,
  timeoutMs = TIMEOUT_MS,
): AsyncGenerator<Buffer> {
  const { child, done } = spawnTarCreate(folder, freeze.isLoose);
  const kill = (): void => void child.kill('SIGKILL');
  let isLate = false;
  const sum = createTrailerBuilder();
  over.addEventListener('abort', kill, { once: true });
  if (over.aborted) kill();
  try {
    for await (const bytes of child.stdout) {
      sum.add(bytes);
      const timer = setTimeout(() => {
        isLate = true;
        void freeze.release();
        kill();
      }, timeoutMs);
      try {
        yield bytes;
      } finally {
        clearTimeout(timer);
      }
    }
    await done;
    await freeze.check();
  } catch (error) {
    if (!over.aborted) yield FAILED_BACKUP_TRAILER;
    throw isLate
      ? new Error('the client did not read any data for a minute, so the tasks were resumed')
      : error;
  } finally {
    over.removeEventListener('abort', kill);
    kill();
  }
  yield sum.trailer();
}
