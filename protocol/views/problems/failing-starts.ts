/**
 * A host has given up on a service for failures that `crashing.ts` does not count: its containers cannot be
 * started, or crash while a dependency is down (rule C17). The problem ends with a good start.
 */

import { crashLoopIn } from '../../auction/candidates/quarantine.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { lastFailureText } from '../../auction/claims/texts.ts';
import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import type { FailureRecord } from '../../base/reasons/reason.ts';
import type { Slot } from '../../base/slot.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { missingVolumeIn } from '../../model/volumes/advice.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { ServiceReport } from '../queries/services.ts';
import { claimAgeMs } from '../queries/update.ts';
import { recoveryAdvice } from './data-fixes.ts';
import { type ProblemCheck, problemEndText, severityOf } from './finding.ts';
import { failingReleaseFixes } from './rollback-offer.ts';

export const isStartFailure = ({ reason }: FailureRecord): boolean =>
  ['image-failed', 'start-failed', 'port-held'].includes(reason.kind);

export const failingStartsProblem: ProblemCheck<ServiceReport> = (state, { service, info, slots }) => {
  const isLive = ({ row }: ClaimEntry): boolean => liveHosts(state).includes(row.origin);
  const runsFor = (slot: Slot, ms: number): boolean =>
    wantedVersionClaims(state, service, slot).some(
      (claim) => isLive(claim) && isHealthy(claim.body) && claimAgeMs(state, claim) >= ms,
    );
  const [latest] = [...slots]
    .flatMap((slot) => entriesOf(state.table, 'claim', slot))
    .filter((claim) => {
      const loop = claim.body.crashLoop && crashLoopIn(state, claim);
      if (!loop || !isLive(claim)) return false;
      return !runsFor(claim.row.id, isStartFailure(loop) ? 0 : state.config.tunables.steadyMs);
    })
    .sort((a, b) => b.body.since - a.body.since);
  const loop = latest?.body.crashLoop;
  if (!loop) return null;
  const hasNotStarted = isStartFailure(loop);
  const { lastExit } = latest.body;
  const end =
    lastExit && !hasNotStarted
      ? `; ${problemEndText(lastExit.at + state.config.tunables.quarantineWindowMs)}`
      : '';
  const cause = lastFailureText(state, loop);
  const missing = missingVolumeIn(cause);
  const lacksData = missing !== undefined && volumeHome(state, missing) === latest.row.origin;
  return {
    kind: 'crashing',
    severity: severityOf(info),
    text: `${info.name} ${hasNotStarted ? 'keeps failing to start' : 'keeps crashing'}`,
    cause,
    done: `shoal retries with increasing delays, on another host if one can run the task${end}`,
    ...(lacksData ? { fixes: recoveryAdvice(state, missing).fixes } : failingReleaseFixes(state, service)),
    command: hasNotStarted ? shoalCommand('ps', info.name) : shoalCommand('logs', '--previous', info.name),
  };
};
