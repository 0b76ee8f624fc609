/** Tells when the files of a volume on this host have last changed. All times are in Unix ms. */
import { realpathSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { integer, object } from '../../../protocol/base/wire/shape.ts';
import { queryCall } from '../../between/calls/question.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { oneVolumeShape } from './call-volumes.ts';

async function lastChangeBelow(folder: string): Promise<number> {
  let last = 0;
  for (const { parentPath, name } of await readdir(folder, { recursive: true, withFileTypes: true }))
    last = Math.max(last, (await lstat(join(parentPath, name))).ctimeMs);
  return last;
}

/**
 * Ignores the top folder, which the rename of a set-aside volume has changed. Returns 0 if the time is
 * unknown, and the core then uses a time of its own.
 */
export const lastSetAsideWrite = (engine: Pick<Engine, 'volumeFolder'>, volume: string): Promise<number> =>
  engine
    .volumeFolder(volume)
    .then(lastChangeBelow)
    .catch(() => 0);

/** Returns 0 for a volume that is missing, and creates none. Throws if its files cannot be read. */
export async function lastVolumeWrite(engine: Engine, volume: string): Promise<number> {
  if ((await engine.volumes([volume], false)).length === 0) return 0;
  const path = isBindPath(volume) ? realpathSync(volume) : await engine.volumeFolder(volume);
  const top = await lstat(path);
  return Math.max(top.ctimeMs, top.isDirectory() ? await lastChangeBelow(path) : 0);
}

export const lastVolumeWriteCall = queryCall({
  call: 'lastWrite',
  wanted: oneVolumeShape,
  answer: object({ at: integer() }),
  here: async ({ engine }: { engine: Engine }, { volume }) => ({
    at: Math.floor(await lastVolumeWrite(engine, volume)),
  }),
});
