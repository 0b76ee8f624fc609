/** Says what becomes of private paths that lose their route (rule E17). */

import { baseName } from '../../base/formats/grants.ts';
import type { State } from '../../base/state.ts';
import type { OpenedPath } from '../guards/opened-paths.ts';
import { ownGrants } from './grants.ts';

/** Call this before the change. An admin's change ends the grant that would keep a path closed. */
export function openedPathNotes(
  state: State,
  opened: readonly OpenedPath[],
  isByDeployer: boolean,
): string[] {
  const notes = opened.map(({ stack, path, heir }) =>
    isByDeployer && stack !== null && ownGrants(state, stack).map(baseName).includes(path)
      ? `${path} answers with status 503 until it is deployed again`
      : `${heir} now answers ${path} for everybody`,
  );
  return [...new Set(notes)];
}
