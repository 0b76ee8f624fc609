/**
 * Implements the update order `stop-first`: the old task ends before the new one starts. The old task may run
 * on another host, which stops it once the new claim says that the image is pulled and all is ready.
 */

import {
  ownCandidateNow,
  runsOlderVersion,
  singleTaskRequest,
} from '../../../auction/candidates/candidates.ts';
import type { ClaimEntry } from '../../../auction/claims/order.ts';
import { claimStatus } from '../../../auction/claims/status.ts';
import { updateClaim } from '../../../auction/claims/write.ts';
import { fitsOnlyAfterStop } from '../../../auction/filters/room.ts';
import { isStoppingForSuccessor } from '../../../auction/jobs/former-runs.ts';
import { replacementInSlot } from '../../../auction/slots/no-requests.ts';
import type { State } from '../../../base/state.ts';
import { lacksAgentOrEngine } from '../../../membership/verdict/endpoints.ts';
import { hasWon } from '../../../rows/records/claim.ts';
import { entriesOf } from '../../../rows/records/table.ts';
import type { PendingStart, StartGate } from './gate.ts';

/** `make-way.ts` handles old containers that write volumes, since a rollback may restart them. */
export const stopFirstGate: StartGate = (state, start) => {
  const { service, work, claim } = start;
  const { awaitsEnd, makesRoom } = replacementInSlot(state, service, work.slot, state.self);
  if (!awaitsEnd && !(makesRoom && lacksRoom(state, start))) return 'go';
  const awaited = entriesOf(state.table, 'claim', work.slot).filter(
    (entry) => isPredecessor(entry, work) && isStillThere(state, entry),
  );
  if (awaited.length > 0) return { wait: { kind: 'awaits-end' } };
  if (claim?.body.reason?.kind === 'awaits-end') updateClaim(state, claim, { reason: undefined });
  return 'go';
};

/** After a failed update, the predecessor is the newer version. */
const isPredecessor = (entry: ClaimEntry, { generation }: PendingStart['work']): boolean =>
  entry.row.group < generation ||
  entry.body.placed === 'leaves' ||
  (entry.row.group > generation && isStoppingForSuccessor(entry));

/** True if the new task needs the reservations of the old one on this host (rule C58). */
function lacksRoom(state: State, { service, work, claim }: PendingStart): boolean {
  // A released claim reserves nothing, though its container may still be stopping.
  if (claim?.body.reason?.kind === 'awaits-end') return true;
  if (!runsOlderVersion(state, state.self, work.slot)) return false;
  const host = ownCandidateNow(state, ({ row }) => row.id === work.slot && row.group === work.generation);
  return fitsOnlyAfterStop(host, singleTaskRequest(service, work.slot));
}

/**
 * Returns true if the new task must wait for this old one. Stalled or down hosts cannot stop anything now, so
 * they are not waited for.
 */
function isStillThere(state: State, entry: ClaimEntry): boolean {
  const { origin } = entry.row;
  const { run, finished } = entry.body;
  if (lacksAgentOrEngine(state, origin) || !claimStatus(state, entry).counts) return false;
  return hasWon({ run }) ? !finished : isStoppingForSuccessor(entry);
}
