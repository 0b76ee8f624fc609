/**
 * Finds the ports that a new task's predecessor has listened on. The new claim keeps them until its task
 * listens too (rule C57).
 */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { isClaimActive } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { isAnyJob } from '../jobs/former-runs.ts';

/** Returns undefined if the new task need not listen. */
export function predecessorPorts(state: State, service: Service, slot: Slot): number[] | undefined {
  if (isAnyJob(state, service) || service.back) return undefined;
  const own = entriesOf(state.table, 'claim', slot);
  // A replica that the release adds is held to the ports of the first one.
  const claims = own.length > 0 ? own : entriesOf(state.table, 'claim', service.slots[0] ?? slot);
  // A return to a version that has never listened is another try of it, and no rollback.
  const isRetry = claims.some(({ row, body }) => body.listenedBefore && service.alike.includes(row.group));
  if (!isRetry && service.isRollback) return undefined;
  const body = predecessorIn(claims, service)?.body;
  const ports = body?.listenedBefore ?? body?.listening;
  return ports?.length ? ports : undefined;
}

/**
 * Returns the claim whose ports the new task must listen on: that of the oldest version still running, since
 * later ones have not completed their updates. If that version was stopped first, the latest try to replace
 * it has its ports.
 */
function predecessorIn(claims: readonly ClaimEntry[], { generation }: Service): ClaimEntry | undefined {
  const [oldest] = claims
    .filter(({ row, body }) => row.group < generation && isClaimActive(body))
    .sort((a, b) => (a.row.group < b.row.group ? -1 : 1));
  if (oldest) return oldest;
  const tries = claims.filter(({ body }) => body.ran);
  const latest = tries.filter(({ row }) => tries.every((other) => other.row.group <= row.group));
  return latest.every(({ body }) => body.listenedBefore) ? latest[0] : undefined;
}
