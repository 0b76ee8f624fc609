/** Remembers the folders of removed services, so that a later deploy finds their data (rule D20). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath, isBindPath, isPathWithin } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { loadObject, saveObject } from '../objects/store.ts';
import { type RemovedFolder, removedFoldersType } from '../objects/types/removed-folders.ts';
import { serviceNamed } from '../services/find.ts';
import { checkedMountsOf } from '../services/options/mounts.ts';
import { unlistedDataPaths } from './folders.ts';
import { volumeExists, volumeHome } from './home.ts';
import { writtenSourcesOf } from './of-slot.ts';

const NAME = 'all';
const MAX_REMEMBERED = 100;

export const removedFolders = (state: State): RemovedFolder[] =>
  loadObject(state, removedFoldersType, NAME) ?? [];

/** Lists the bind mounts to which a service may write its data. */
export function writtenFolderMounts(spec: ServiceSpec): { path: string; target: string }[] {
  const paths = [...writtenSourcesOf(spec), ...unlistedDataPaths(spec)];
  return checkedMountsOf(spec.TaskTemplate).flatMap((mount) =>
    mount.Type === 'bind' && !mount.ReadOnly && paths.includes(mount.Source)
      ? { path: mount.Source, target: cleanPath(mount.Target) }
      : [],
  );
}

/** `written` means `path` now. When its service was removed, it meant `old`, whose data was on `home`. */
interface FormerFolder {
  written: string;
  path: string;
  old: string;
  home: HostId;
}

/** Finds the relative paths of a new service that meant a folder of another checkout before its removal. */
export function formerFoldersOf(
  state: State,
  spec: ServiceSpec,
  stack: string | null | undefined,
  checkout: Record<string, string> = {},
): FormerFolder[] {
  if (serviceNamed(state, spec.Name)) return [];
  return writtenFolderMounts(spec).flatMap(({ path, target }) => {
    const written = checkout[path];
    if (written === undefined || isBindPath(written)) return [];
    const old = removedFolders(state)
      .filter((one) => one.stack === stack)
      .findLast((one) => one.path === path || (one.service === spec.Name && one.target === target))?.path;
    const tail = cleanPath(written.replace(/^~/, ''));
    // Another folder of this checkout comes from an edit, such as of `./old/data` to `./data`.
    if (!old?.endsWith(tail) || isPathWithin(old, path.slice(0, -tail.length))) return [];
    const home = volumeExists(state, old) ? volumeHome(state, old) : null;
    return home === null ? [] : { written, path, old, home };
  });
}

export function rememberRemovedFolders(state: State, folders: readonly RemovedFolder[]): void {
  if (folders.length === 0) return;
  const isRepeated = (old: RemovedFolder): boolean =>
    folders.some((one) =>
      (['path', 'stack', 'service', 'target'] as const).every((key) => one[key] === old[key]),
    );
  const all = [...removedFolders(state).filter((old) => !isRepeated(old)), ...folders].slice(-MAX_REMEMBERED);
  // A full row loses its oldest folders.
  for (const at of all.keys()) if (saveObject(state, removedFoldersType, NAME, all.slice(at)) === null) break;
}
