/** Looks at this host's standbys once a second. */
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import {
  askLastWriteOfAbandoned,
  beginStandbyAction,
  dueStandbyAction,
  mayTryStandbyAction,
} from './actions.ts';
import { type FailoverExecutor, failOverIfDue, watchMajority } from './auto.ts';
import { reviewFinalMarks } from './final.ts';
import { planStandbySyncs } from './sender.ts';
import { standbySettingsOf } from './sets.ts';
import { reportStandby } from './standby-host.ts';
import { volumesWithStandbyRows } from './write.ts';

/** In a mesh that never had a standby this costs one lookup for each service. */
export function reviewStandbys(state: State, carryOut: FailoverExecutor): void {
  const { local, standbys, table } = state;
  askLastWriteOfAbandoned(state);
  const isUsed =
    table.kinds.get('standby')?.size ||
    [...state.services.values()].some(({ spec }) => standbySettingsOf(spec).size);
  // A row that waits for a new epoch would not count.
  if (!(isUsed || standbys.held) || !local.isReady || local.nextEpoch !== null) return;
  watchMajority(state);
  reviewFinalMarks(state);
  const sends = planStandbySyncs(state);
  const volumes = [...new Set([...volumesWithStandbyRows(state), ...(standbys.held?.keys() ?? [])])].sort();
  const running = [...standbys.actions.values()].map((action) => action.do);
  if (local.engine !== null && local.hasInventory) {
    if (!running.includes('follow') && !sameValue(sends, standbys.sends) && mayTryStandbyAction(state, '')) {
      standbys.sends = sends;
      beginStandbyAction(state, { do: 'follow', sends });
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
    if (!mayTryStandbyAction(state, volume)) continue;
    const action = dueStandbyAction(state, volume);
    if (action) return beginStandbyAction(state, action);
    state.standbys.failures.delete(volume);
  }
}
