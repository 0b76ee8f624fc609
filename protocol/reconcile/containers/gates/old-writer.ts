import type { ClaimEntry } from '../../../auction/claims/order.ts';
import { claimStatus } from '../../../auction/claims/status.ts';
import { serviceAtGeneration } from '../../../auction/slots/rollout-rows.ts';
import { stopAllowanceMs } from '../../../auction/start-order/stopping.ts';
import type { State } from '../../../base/state.ts';
import { liveHosts } from '../../../membership/verdict/view.ts';
import { isGlobal, type Service } from '../../../model/services/read.ts';
import { latestHomeRow } from '../../../model/volumes/home-row.ts';
import { servicesUsingVolume, slotVolumes, writtenVolumesOf } from '../../../model/volumes/of-slot.ts';
import { type ClaimBody, isClaimActive } from '../../../rows/records/claim.ts';
import { entriesOfService } from '../../../rows/records/table.ts';
import { type StartGate, waitAtGate } from './gate.ts';

/**
 * After an operator has chosen this host's copy, the task waits until the writers of the other copies have
 * ended (rule F5).
 */
export const oldWriterGate: StartGate = (state, { service, work }) => {
  const busy = slotVolumes(state, service, work.slot).find(({ name }) => hasOldWriter(state, name));
  return busy ? waitAtGate(`the previous host of ${busy.name} to stop writing`) : 'go';
};

/**
 * True while another host may still write the volume, after an operator's choice or a move that follows it at
 * once. The wait has a limit, since that host's engine may hang.
 */
function hasOldWriter(state: State, volume: string): boolean {
  const home = latestHomeRow(state.table, volume);
  if (home?.host !== state.self || !(home.isByOperator || home.movedFrom)) return false;
  const users = servicesUsingVolume(state, volume).filter(({ spec }) => !isGlobal(spec));
  if (Math.abs(state.wall - home.since) >= stopAllowanceMs(state, users)) return false;
  // The old host may not have heard of the choice yet.
  const mayRun = (body: ClaimBody): boolean =>
    isStillStopping(body) || (home.isByOperator === true && isClaimActive(body));
  return users.some((service) =>
    claimsElsewhere(state, service).some(
      ({ row, body }) =>
        mayRun(body) &&
        writtenVolumesOf(state, serviceAtGeneration(state, service, row.group), row.id).includes(volume),
    ),
  );
}

/** The claim of a stopped service reports its container's end in its reason. */
const isStillStopping = ({ isEnding, reason }: ClaimBody): boolean =>
  isEnding === true || (reason?.kind === 'stopped' && !reason.hasEnded);

/** Lists the service's claims on the other live hosts. */
function claimsElsewhere(state: State, { id }: Service): ClaimEntry[] {
  const claims = entriesOfService(state.table, id).filter(({ row }) => row.kind === 'claim') as ClaimEntry[];
  return claims
    .filter(({ row }) => row.origin !== state.self && liveHosts(state).includes(row.origin))
    .filter((claim) => claimStatus(state, claim).counts);
}
