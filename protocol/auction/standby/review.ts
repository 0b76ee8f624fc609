/** Looks at this host's standbys once a second. */
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { actionFor, beginAction, dateAbandonedCopies, mayTry } from './actions.ts';
import { type CarryOut, failOverIfDue, watchMajority } from './auto.ts';
import { reviewMarks } from './final.ts';
import { planSends } from './sender.ts';
import { askedBy } from './sets.ts';
import { reportStandby } from './standby-host.ts';
import { volumesWithRows } from './write.ts';

/** In a mesh that never had a standby this costs one lookup for each service. */
export function reviewStandbys(state: State, carryOut: CarryOut): void {
  const { local, standbys, table } = state;
  dateAbandonedCopies(state);
  const isUsed =
    table.kinds.get('standby')?.size || [...state.services.values()].some(({ spec }) => askedBy(spec).size);
  // A row that waits for a new epoch would not count.
  if (!(isUsed || standbys.held) || !local.isReady || local.nextEpoch !== null) return;
  watchMajority(state);
  reviewMarks(state);
  const sends = planSends(state);
  const volumes = [...new Set([...volumesWithRows(state), ...(standbys.held?.keys() ?? [])])].sort();
  const running = [...standbys.actions.values()].map((action) => action.do);
  if (local.engine !== null && local.hasInventory) {
    if (!running.includes('follow') && !sameValue(sends, standbys.sends) && mayTry(state, '')) {
      standbys.sends = sends;
      beginAction(state, { do: 'follow', sends });
    }
    if (running.length === 0 && standbys.held) beginNext(state, volumes);
  }
  for (const volume of volumes) reportStandby(state, volume);
  // The failover comes last, since it reads the ages that were just written.
  failOverIfDue(state, carryOut);
}

/** Begins one action, since each may rename volumes. */
function beginNext(state: State, volumes: readonly string[]): void {
  for (const volume of volumes) {
    if (!mayTry(state, volume)) continue;
    const action = actionFor(state, volume);
    if (action) return beginAction(state, action);
    state.standbys.failures.delete(volume);
  }
}
