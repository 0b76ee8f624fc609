/** Remembers the folders of removed services, so that a later deploy finds their data (rule D20). */

import type { State } from '../../base/state.ts';
import { loadObject, saveObject } from '../objects/store.ts';
import { type RemovedFolder, removedFoldersType } from '../objects/types/removed-folders.ts';

const NAME = 'all';
const MAX_REMEMBERED = 100;

export const removedFolders = (state: State): RemovedFolder[] =>
  loadObject(state, removedFoldersType, NAME) ?? [];

export function rememberRemovedFolders(state: State, folders: readonly RemovedFolder[]): void {
  if (folders.length === 0) return;
  const isRepeated = (old: RemovedFolder): boolean =>
    folders.some(({ path, stack }) => path === old.path && stack === old.stack);
  const all = [...removedFolders(state).filter((old) => !isRepeated(old)), ...folders].slice(-MAX_REMEMBERED);
  // A full row loses its oldest folders.
  for (const at of all.keys()) if (saveObject(state, removedFoldersType, NAME, all.slice(at)) === null) break;
}
