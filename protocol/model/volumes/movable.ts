/** Tells from the records which bind mounts cannot move to another host (rule M12). */
import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import { isBelow, isFolder, isSystemPath } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { foldersOf } from './folders.ts';
import { homeOf } from './home.ts';
import { isOnEachHost } from './known.ts';
import { volumesOf } from './of-slot.ts';

/** Lists the folders that tasks may write on these hosts. One without a single home counts on every host. */
export function foldersWrittenOn(state: State, hosts: readonly HostId[]): string[] {
  const paths = [...state.services.values()].flatMap((service) => [
    ...foldersOf(service.spec).flatMap(({ path, isWritten }) => (isWritten ? path : [])),
    ...service.slots.flatMap((slot) => volumesOf(state, service, slot).map(({ name }) => name)),
  ]);
  return [...new Set(paths)].filter(isFolder).filter((path) => {
    const home = homeOf(state, path);
    return home === null || hosts.includes(home) || isOnEachHost(state, path);
  });
}

export const overlaps = (one: string, other: string): boolean => isBelow(one, other) || isBelow(other, one);

export const overlapText = (folder: string, other: string): string =>
  `${folder} cannot move, because it overlaps ${other}, which tasks also write: mount folders that lie side by side, or use named volumes`;

/** `hosts`: the source and the target. */
export function refuseFolders(
  state: State,
  folders: readonly string[],
  hosts: readonly HostId[],
): Failure | null {
  if (folders.length === 0) return null;
  const written = foldersWrittenOn(state, hosts);
  for (const folder of folders) {
    const isOfSystem = isSystemPath(folder) && homeOf(state, folder) === null;
    if (isOfSystem || isOnEachHost(state, folder))
      return failure(
        'BAD_REQUEST',
        `${folder} cannot move, because it is a system path, a shared folder or a folder of a global service: give the tasks that should move a folder of their own`,
      );
    const other = written.find((path) => path !== folder && overlaps(path, folder));
    if (other !== undefined) return failure('BAD_REQUEST', overlapText(folder, other));
  }
  return null;
}
