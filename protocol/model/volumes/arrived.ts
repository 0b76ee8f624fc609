/** Records the copy that a move or a restore has written on this host. */
import type { State } from '../../base/state.ts';
import { mayOwnCopyHaveDiverged } from './advice.ts';
import { copiesOf, copyHostsOf, dataLineageSince, lastFailoverStamp, writeCopy } from './home.ts';

/**
 * Lists the copy before any task uses it, so that `volume rm` finds it if the command breaks off (rule D21).
 * The copy is dated after all others, since the oldest one may count as the data (rule D4).
 */
export function recordArrivedCopy(state: State, volume: string): null {
  if (copyHostsOf(state, volume).includes(state.self)) return null;
  const since = Math.max(state.wall, ...copiesOf(state, volume).map(({ body }) => body.since + 1));
  // A refused move also lists the files that it has found.
  const lineage = mayOwnCopyHaveDiverged(state, volume) ? undefined : dataLineageSince(state, volume);
  writeCopy(state, volume, lastFailoverStamp(state, volume), since, lineage);
  return null;
}
