/**
 * A host has given up on a service for failures that `crashing.ts` does not count: its containers cannot be started, or
 * crash while a dependency is down (rule C17). The problem ends with a good start.
 */

import { quarantineIn } from '../../auction/candidates/quarantine.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { lastFailureText } from '../../auction/claims/texts.ts';
import { wantedClaims } from '../../auction/slots/rollout-rows.ts';
import type { Failed } from '../../base/reasons/reason.ts';
import type { Slot } from '../../base/slot.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { ServiceReport } from '../queries/services.ts';
import { ageOf } from '../queries/update.ts';
import { type Check, endsBy, severityOf, shoal } from './finding.ts';
import { releaseFixes } from './way-back.ts';

export const isOfStart = ({ reason }: Failed): boolean =>
  ['image-failed', 'start-failed', 'port-held'].includes(reason.kind);

export const failingStarts: Check<ServiceReport> = (state, { service, info, slots }) => {
  const isLive = ({ row }: ClaimEntry): boolean => liveHosts(state).includes(row.origin);
  const runsFor = (slot: Slot, ms: number): boolean =>
    wantedClaims(state, service, slot).some(
      (claim) => isLive(claim) && isHealthy(claim.body) && ageOf(state, claim) >= ms,
    );
  const [latest] = [...slots]
    .flatMap((slot) => entriesOf(state.table, 'claim', slot))
    .filter((claim) => {
      const loop = claim.body.crashLoop && quarantineIn(state, claim);
      if (!loop || !isLive(claim)) return false;
      return !runsFor(claim.row.id, isOfStart(loop) ? 0 : state.config.tunables.steadyMs);
    })
    .sort((a, b) => b.body.since - a.body.since);
  const loop = latest?.body.crashLoop;
  if (!loop) return null;
  const hasNotStarted = isOfStart(loop);
  const { lastExit } = latest.body;
  const end =
    lastExit && !hasNotStarted ? `; ${endsBy(lastExit.at + state.config.tunables.quarantineWindowMs)}` : '';
  return {
    kind: 'crashing',
    severity: severityOf(info),
    text: `${info.name} ${hasNotStarted ? 'keeps failing to start' : 'keeps crashing'}`,
    cause: lastFailureText(state, loop),
    done: `shoal retries with increasing delays, on another host if one can run the task${end}`,
    ...releaseFixes(state, service),
    command: hasNotStarted ? shoal('ps', info.name) : shoal('logs', '--previous', info.name),
  };
};
