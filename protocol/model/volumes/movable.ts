/** Tells from the records which bind mounts cannot move to another host (rule M12). */
import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import { isBindPath, isPathWithin, isSystemPath } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { bindMountPlansOf } from './folders.ts';
import { volumeHome } from './home.ts';
import { isOnEachHost } from './known.ts';
import { slotVolumes } from './of-slot.ts';

/** Lists the folders that tasks may write on these hosts. One without a single home counts on every host. */
export function foldersWrittenOn(state: State, hosts: readonly HostId[]): string[] {
  const paths = [...state.services.values()].flatMap((service) => [
    ...bindMountPlansOf(service.spec).flatMap(({ path, isWritten }) => (isWritten ? path : [])),
    ...service.slots.flatMap((slot) => slotVolumes(state, service, slot).map(({ name }) => name)),
  ]);
  return [...new Set(paths)].filter(isBindPath).filter((path) => {
    const home = volumeHome(state, path);
    return home === null || hosts.includes(home) || isOnEachHost(state, path);
  });
}

export const foldersOverlap = (one: string, other: string): boolean =>
  isPathWithin(one, other) || isPathWithin(other, one);

export const folderOverlapError = (folder: string, other: string): string =>
  `${folder} cannot move, because it overlaps ${other}, which tasks also write: mount folders that lie side by side, or use named volumes`;

/** `hosts`: the source and the target. */
export function refuseUnmovable(
  state: State,
  folders: readonly string[],
  hosts: readonly HostId[],
): Failure | null {
  if (folders.length === 0) return null;
  const written = foldersWrittenOn(state, hosts);
  for (const folder of folders) {
    const isOfSystem = isSystemPath(folder) && volumeHome(state, folder) === null;
    if (isOfSystem || isOnEachHost(state, folder))
      return failure(
        'BAD_REQUEST',
        `${folder} cannot move, because it is a system path, a shared folder or a folder of a global service: give the tasks that should move a folder of their own`,
      );
    const other = written.find((path) => path !== folder && foldersOverlap(path, folder));
    if (other !== undefined) return failure('BAD_REQUEST', folderOverlapError(folder, other));
  }
  return null;
}
