/** Makes events of the claims and updates that this host has written in this step. */

import { isUpdatePaused } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import type { RolloutBody } from '../../rows/records/rollout.ts';
import { entriesOf, entryOf } from '../../rows/records/table.ts';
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

/** Makes events of updates from the steward's row. */
function recordRolloutEvents(
  state: State,
  before: RolloutBody | undefined,
  after: RowEntry<RolloutBody>,
): void {
  const { id } = after.row;
  const { generation, floor, failed } = after.body;
  const service = state.services.get(id);
  if (service?.schedule) return;
  const about = { service: service?.name ?? id, serviceId: id, host: null };
  if (after.body.requests && !sameValue(after.body.requests, before?.requests))
    return emitEvent(state, { kind: 'rollout.paused', ...about, cause: after.body.requests.why });
  const isPausedIn = (body: RolloutBody | undefined): boolean => {
    const isJudged = body?.generation === generation && body.failed?.config === failed?.config;
    const failures = (isJudged && body.failed?.slots.length) || 0;
    return service !== undefined && isUpdatePaused(service, failures, desiredSlots(state, service).length);
  };
  if (failed && isPausedIn(after.body) && !isPausedIn(before))
    return emitEvent(state, { kind: 'rollout.paused', ...about, cause: failed.why });
  if (floor !== (before?.floor ?? '')) return emitEvent(state, { kind: 'rollout.done', ...about });
  // Another steward may have begun this update. A host that takes over reports no new one.
  const known = entriesOf(state.table, 'rollout', id).some(
    ({ row, body }) => row.origin !== state.self && body.generation === generation,
  );
  if (generation !== before?.generation && !known) emitEvent(state, { kind: 'rollout.started', ...about });
}
