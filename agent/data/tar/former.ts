/** Keeps the files that a restore replaces (rule G10). */
import { existsSync, statfsSync } from 'node:fs';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { formatBytes } from '../../../protocol/base/text/bytes.ts';
import { shellQuote, shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { hostArgument } from '../../../protocol/membership/verdict/view.ts';
import { copyBackAdvice, setAsideName } from '../../../protocol/model/volumes/aside.ts';
import { isOnEachHost } from '../../../protocol/model/volumes/known.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { swapInStagingFolder } from '../../drivers/engine/replace-folder.ts';
import type { Loop } from '../../loop/loop.ts';
import type { VolumeArrival } from '../volumes/arrivals.ts';
import { runCoreCommand } from '../volumes/decide.ts';

/** `batch` is the same for all volumes of one restore, which a revert takes back together. */
export type SetAsideContext = {
  engine: Engine;
  loop: Pick<Loop, 'read' | 'command'>;
  batch?: number | undefined;
};

const MIN_FREE_BYTES = 5 * 1024 ** 3;

/**
 * True if a restore's note suggests `shoal volume revert`. Notes on bind mounts and on volumes of global
 * services do not.
 */
export const noteOffersRevert = (note: string): boolean => note.includes('`shoal volume revert ');

/** True if a restore's note says that the former files of this bind mount were kept. */
export const noteOffersRename = (note: string, folder: string): boolean =>
  note.includes(` files of ${folder} are now `);

const stamped = ({ loop }: SetAsideContext, stem: string): string =>
  loop.read((state) => setAsideName(state, stem, Date.now(), () => false));

/** Returns a free path beside the file or folder `real`. */
export function freePathBeside(keeper: SetAsideContext, real: string): string {
  let path = real + stamped(keeper, '');
  while (existsSync(path)) path += '+';
  return path;
}

/** Warns if the disk has less than a tenth of its room left, and less than 5 GiB. */
function roomWarning(path: string, remedy: string): string {
  const { bavail, blocks, bsize } = statfsSync(path);
  if (bavail * 10 >= blocks || bavail * bsize >= MIN_FREE_BYTES) return '';
  return `. Only ${formatBytes(bavail * bsize)} are free on that disk, so ${remedy} once you have checked the restored data`;
}

/** Returns the note that says where the previous files are, if they are not in a set-aside volume. */
export function formerFilesNote(volume: string, path: string): string {
  const warning = roomWarning(path, `run \`rm -r ${shellQuote(path)}\` there`);
  return `the previous files of ${volume} are now at ${shellQuote(path)} on that host: to revert, stop the tasks that use it and rename the previous files back${warning}`;
}

/**
 * Puts the staging folder in the volume's place, and returns a note on the previous files. One rename takes
 * them to their final place, so no crash leaves them where a cleanup would delete them.
 */
export async function replaceVolumeKeepingOld(
  keeper: SetAsideContext,
  volume: string,
  arrival: VolumeArrival,
): Promise<string> {
  async function replaceKeepingAt(path: string, name?: string): Promise<string> {
    arrival.willKeepAt({ path, name });
    await swapInStagingFolder(arrival.real, path);
    return path;
  }
  if (!isBindPath(volume)) {
    const name = stamped(keeper, volume);
    arrival.willKeepAt({ name });
    // This fails if the volume's folder is a link to another disk.
    const path = await keeper.engine
      .volumeFolder(name)
      .then((folder) => replaceKeepingAt(folder, name))
      .catch(() => null);
    if (path !== null) return recordAside(keeper, volume, name, path);
  }
  return formerFilesNote(volume, await replaceKeepingAt(freePathBeside(keeper, arrival.real)));
}

function recordAside(
  { loop, batch }: SetAsideContext,
  volume: string,
  name: string,
  path: string,
): Promise<string> {
  const back = loop.read((state) =>
    isOnEachHost(state, volume)
      ? copyBackAdvice(name, volume, hostArgument(state, state.self))
      : `\`${shoalCommand('volume', 'revert', name)}\` goes back to them`,
  );
  const warning = roomWarning(path, 'delete them');
  return runCoreCommand(loop, { command: 'volumeAside', volume: name, of: volume, batch }).then(
    () =>
      `the previous files of ${volume} are set aside: ${back}, and \`${shoalCommand('volume', 'rm', name)}\` deletes them${warning}`,
    () => formerFilesNote(volume, path),
  );
}
