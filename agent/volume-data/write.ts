import { mkdirSync, readdirSync, rmdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { isFolder } from '../../protocol/contract/folder.ts';
import { OUTPUT_ALONE, resultOf } from '../engine/copy.ts';
import type { Engine, ExecSession } from '../engine/engine.ts';
import { freshFolder, isSpare, markSpare, removeFormer, replaceFolder } from '../engine/replace-folder.ts';
import { roomIn } from '../engine/writing.ts';
import { firstLineOf } from '../error-text.ts';
import { syncDisk, unpackInto } from './tar.ts';
import { startTail } from './trailer.ts';

const DAMAGED = 'the data is cut or damaged, or `shoal volume backup` did not make it: nothing was replaced';

/**
 * Writes a volume from the output of `readVolume`. The files are unpacked beside the volume, and replace it only
 * when all have arrived. `mayReplace`: existing files of the volume may be replaced; its tasks then restart.
 */
export async function writeVolume(engine: Engine, volume: string, mayReplace: boolean): Promise<ExecSession> {
  const isNew = (await engine.volumes([volume], false)).length === 0;
  const folder = await engine.volumeFolder(volume);
  if (!mayReplace && readdirSync(folder).length > 0 && !isSpare(folder))
    throw new Error(`this host has another volume ${volume} with files: delete it first`);
  const fresh = freshFolder(folder);
  await rm(fresh, { recursive: true, force: true });
  mkdirSync(fresh);
  const { child, done } = unpackInto(fresh);
  const input = Promise.withResolvers<boolean>();
  const tail = startTail();

  async function write(bytes: Uint8Array): Promise<void> {
    const files = tail.add(bytes);
    if (child.stdin.writable && !child.stdin.write(files)) await roomIn(child.stdin);
  }

  async function install(): Promise<void> {
    const isWhole = (await input.promise) && tail.isWhole();
    if (!isWhole) throw new Error(DAMAGED);
    child.stdin.end();
    await done;
    await syncDisk(fresh);
    const freeze = await engine.freezeVolume(volume, 'stop');
    try {
      await freeze.commit();
      if (!mayReplace) markSpare(folder);
      await replaceFolder(folder);
    } finally {
      await freeze.release();
    }
    await removeFormer(folder);
  }

  /** Cleans up after a failure. A new volume is removed again, since an empty volume would be mistaken for data. */
  async function undo(): Promise<void> {
    child.kill('SIGKILL');
    await rm(fresh, { recursive: true, force: true });
    if (!isNew) return;
    if (isFolder(volume)) rmdirSync(folder);
    else await engine.removeVolume(volume);
  }

  const failure = install().then(
    () => null,
    async (error) => {
      await undo().catch(() => undefined);
      return firstLineOf(error);
    },
  );
  return {
    ...OUTPUT_ALONE,
    ...resultOf(failure),
    write,
    endInput: () => input.resolve(true),
    close: () => input.resolve(false),
  };
}
