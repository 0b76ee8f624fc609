/** Offers a rollback in the troubles that a release may have brought after its deploy had ended well. */

import type { State } from '../../base/state.ts';
import { isSameMade, versionsOf } from '../../model/services/history.ts';
import type { Service } from '../../model/services/read.ts';
import { shoal } from './finding.ts';

const NEW_MS = 24 * 3_600_000;

/** Adds the offer to what shoal has done. A version that the service has gone back to gets none, since it would undo that. */
export function withWayBack(state: State, { id, name }: Service, done: string | null): string | null {
  const former = versionsOf(state, id);
  const current = former.pop();
  if (!current?.at || state.wall - current.at > NEW_MS) return done;
  if (former.length === 0 || former.some((version) => isSameMade(version, current))) return done;
  const offer = `the service was updated recently, and \`${shoal('rollback', name)}\` goes back to the previous version`;
  return done === null ? offer : `${done}; ${offer}`;
}
