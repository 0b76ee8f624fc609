/**
 * Sets the former data of a volume aside as another volume. Docker cannot rename a volume, so the folder
 * changes its place.
 */
import { readdirSync } from 'node:fs';
import type { Engine } from '../../drivers/engine/engine.ts';
import { moveFolderContents } from '../../drivers/engine/replace-folder.ts';

type Volumes = Pick<Engine, 'volumes' | 'volumeFolder' | 'freezeVolume' | 'removeVolume'>;

const hasFiles = (folder: string): boolean => readdirSync(folder).length > 0;

export const hasVolume = async (engine: Pick<Engine, 'volumes'>, name: string): Promise<boolean> =>
  (await engine.volumes([name], false)).length > 0;

/**
 * Gives the files of `volume` to the volume `as`, and deletes the emptied one. Can be repeated after a crash
 * at any point. Returns false if neither volume exists.
 */
export async function setVolumeAside(engine: Volumes, volume: string, as: string): Promise<boolean> {
  if (!(await hasVolume(engine, volume))) return hasVolume(engine, as);
  const freeze = await engine.freezeVolume(volume, 'stop');
  try {
    const [from, to] = [await engine.volumeFolder(volume), await engine.volumeFolder(as)];
    await freeze.commit();
    if (hasFiles(from)) {
      if (hasFiles(to))
        throw new Error(
          `${volume} cannot be set aside, because the volume ${as} already contains files: move those files elsewhere`,
        );
      await moveFolderContents(from, to).catch((error: NodeJS.ErrnoException) => {
        throw new Error(
          `${from} cannot be renamed (${error.code}): move its files to ${to}, and leave an ordinary empty folder in its place`,
        );
      });
    }
    await engine.removeVolume(volume);
  } finally {
    await freeze.release();
  }
  return true;
}
