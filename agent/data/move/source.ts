/** The source's side of a move, before anything is copied or stopped. */
import { realpathSync } from 'node:fs';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isBelow, isFolder } from '../../../protocol/base/formats/folder.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { readOnlyBindsOf } from '../../../protocol/model/services/read-folders.ts';
import { foldersWrittenOn, overlaps, overlapText } from '../../../protocol/model/volumes/movable.ts';
import { answers } from '../../base/system/mounts.ts';
import { useFolder } from '../../drivers/engine/replace-folder.ts';
import { expectVolume } from '../tar/pack.ts';
import { expectOnHost, expectPlainFolder } from '../volumes/bind-mounts.ts';
import type { Mover, Moving } from './way.ts';

/** Throws a one-line error unless this host can hand the volume over (rule M12). */
export async function prepareSource({ engine, loop }: Mover, volume: string): Promise<void> {
  await expectVolume(engine, volume);
  const folder = await engine.volumeFolder(volume);
  if (!isFolder(volume)) return;
  await expectOnHost(engine, volume);
  const real = realpathSync(folder);
  expectPlainFolder(volume, real);
  // The target knows nothing of the folder's past, and would start the task on an empty replacement (rule D25).
  await engine.folders?.book.expectMeant(
    [{ path: volume, isWritten: true }],
    loop.read((state) => hostName(state, state.self)),
  );
  // The records know nothing of symbolic links.
  for (const other of loop.read((state) => foldersWrittenOn(state, [state.self]))) {
    if (other === volume || !(await answers(other))) continue;
    const resolved = tryOr(other, () => realpathSync(other));
    if (overlaps(real, resolved)) throw new Error(overlapText(volume, other));
  }
  // The folder still has the mark of the move that brought it, if no task has started since.
  useFolder(folder);
}

/** Names the read-only mounts of which only a part moves. */
export const readerNotes = ({ volumes, name }: Moving, specs: readonly ServiceSpec[]): string[] =>
  specs.flatMap((spec) =>
    readOnlyBindsOf(spec).flatMap(({ Source }) => {
      const parts = volumes.filter((one) => isFolder(one) && one !== Source && isBelow(one, Source));
      if (parts.length === 0) return [];
      return `${spec.Name} reads ${Source}, but the move only takes ${parts.join(', ')}: copy any other files to ${name} yourself`;
    }),
  );
