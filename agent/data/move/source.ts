/** The source's side of a move, before anything is copied or stopped. */
import { realpathSync } from 'node:fs';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isBindPath, isPathWithin } from '../../../protocol/base/formats/folder.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { readOnlyBindsOf } from '../../../protocol/model/services/read-folders.ts';
import {
  folderOverlapError,
  foldersOverlap,
  foldersWrittenOn,
} from '../../../protocol/model/volumes/movable.ts';
import { isMountResponsive } from '../../base/system/mounts.ts';
import { prepareVolumeFolder } from '../../drivers/engine/replace-folder.ts';
import { expectVolume } from '../tar/pack.ts';
import { expectMountVisible, expectMovableFolder } from '../volumes/bind-mounts.ts';
import type { ActiveMove, MoveContext } from './way.ts';

/** Throws a one-line error unless this host can hand the volume over (rule M12). */
export async function prepareMoveSource({ engine, loop }: MoveContext, volume: string): Promise<void> {
  await expectVolume(engine, volume);
  const folder = await engine.volumeFolder(volume);
  if (!isBindPath(volume)) return;
  await expectMountVisible(engine, volume);
  const real = realpathSync(folder);
  expectMovableFolder(volume, real);
  // The target knows nothing of the folder's past, and would start the task on an empty replacement
  // (rule D25).
  await engine.folders?.book.expectMeant(
    [{ path: volume, isWritten: true }],
    loop.read((state) => hostName(state, state.self)),
  );
  // The records know nothing of symbolic links.
  for (const other of loop.read((state) => foldersWrittenOn(state, [state.self]))) {
    if (other === volume || !(await isMountResponsive(other))) continue;
    const resolved = tryOr(other, () => realpathSync(other));
    if (foldersOverlap(real, resolved)) throw new Error(folderOverlapError(volume, other));
  }
  // The folder still has the mark of the move that brought it, if no task has started since.
  prepareVolumeFolder(folder);
}

/** Names the read-only mounts of which only a part moves. */
export const readOnlyMountNotes = ({ volumes, name }: ActiveMove, specs: readonly ServiceSpec[]): string[] =>
  specs.flatMap((spec) =>
    readOnlyBindsOf(spec).flatMap(({ Source }) => {
      const parts = volumes.filter((one) => isBindPath(one) && one !== Source && isPathWithin(one, Source));
      if (parts.length === 0) return [];
      return `${spec.Name} reads ${Source}, but the move only takes ${parts.join(', ')}: copy any other files to ${name} yourself`;
    }),
  );
