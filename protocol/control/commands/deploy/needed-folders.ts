/** Stores the folders that a Docker client has given to a global service (rule D6). */

import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { NEEDED_FOLDERS_GROUP } from '../../../model/services/deploy-facts.ts';
import { neededFoldersOf, storedNeededFolders } from '../../../model/services/needed-folders.ts';
import { isGlobal } from '../../../model/services/read.ts';
import { writeGroup } from '../../../model/services/write.ts';
import type { Change, ChangeStep } from '../../guards/change.ts';
import { addedFoldersOf } from '../../guards/missing-folders.ts';

/** A compose file creates its folders. An agent in a container may not see one that its host has. */
export function storeNeededFolders(state: State, id: string, step: ChangeStep, change: Change): void {
  const answers = change.facts?.volumes?.folders ?? [];
  const isKnown = (path: string): boolean =>
    answers.length > 0 &&
    answers.every(
      ({ mounts, missing }) => missing?.includes(path) || mounts.some((one) => one.path === path),
    );
  const added = change.origin === 'docker' && isGlobal(step.spec) ? addedFoldersOf(step).filter(isKnown) : [];
  const kept = change.origin === 'file' ? [] : neededFoldersOf(state.table, id, step.spec);
  const paths = [...new Set([...kept, ...added])];
  if (!sameValue(paths, storedNeededFolders(state.table, id)))
    writeGroup(state, id, NEEDED_FOLDERS_GROUP, paths);
}
