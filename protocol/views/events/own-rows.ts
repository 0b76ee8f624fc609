/** Makes events of the claims and updates that this host has written in this step. */

import type { State } from '../../base/state.ts';
import { entryOf } from '../../rows/records/table.ts';
import { recordRolloutEvents } from './rollouts.ts';
import { recordClaimEvents } from './tasks.ts';

export function recordOwnRowEvents(state: State): void {
  for (const { row, before } of state.out.written) {
    if (row.kind === 'claim') {
      const after = entryOf(state.table, 'claim', row.id, row.group, state.self);
      if (after?.row === row) recordClaimEvents(state, before.claim, after);
    } else if (row.kind === 'rollout') {
      const after = entryOf(state.table, 'rollout', row.id, row.group, state.self);
      // One step may write the row several times, so compare the last write with the state before the first.
      const first = state.out.written.find((one) => one.row.kind === 'rollout' && one.row.id === row.id);
      if (after?.row === row) recordRolloutEvents(state, (first ?? { before }).before.rollout, after);
    }
  }
}
