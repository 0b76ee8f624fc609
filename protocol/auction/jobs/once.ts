/** Finds the success of a job with `runs: once`, which also counts for its later versions (rule C67). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { RUNS_LABEL } from '../../base/formats/labels.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { stampedAt } from '../../base/time.ts';
import type { Service } from '../../model/services/read.ts';
import { groupRow } from '../../model/services/rows.ts';
import { hasSucceeded } from '../../model/volumes/repeat.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { type ClaimEntry, compareClaims } from '../claims/order.ts';
import { specifiedSlots } from '../slots/slots.ts';

/** The generation that `update --force` has replaced. A group of the past makes neither a release nor an event. */
export const FORCED_GROUP = 'Former.forced';

export const saysOnce = ({ Labels }: ServiceSpec): boolean => Labels?.[RUNS_LABEL] === 'once';

/** Returns the best record of a success in this slot since the last `update --force`, of whatever version. */
export function successIn({ table }: State, job: Service, slot: Slot): ClaimEntry | undefined {
  const forced = groupRow(table, job.id, FORCED_GROUP)?.body.value;
  const after = typeof forced === 'string' ? stampedAt(forced) : 0;
  return entriesOf(table, 'claim', slot)
    .filter(({ row, body }) => hasSucceeded(body) && stampedAt(row.group) > after)
    .sort(compareClaims)[0];
}

/** True if the job would not run in a new version with this specification. */
export function hasSucceededOnce(state: State, job: Service, spec = job.spec): boolean {
  if (!saysOnce(spec)) return false;
  const slots = specifiedSlots(state, job);
  return slots.length > 0 && slots.every((slot) => successIn(state, job, slot));
}
