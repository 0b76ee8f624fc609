/** Records the end of a container in its claim, so that all hosts can count the crashes of a service (rule C60). */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { reasonText } from '../../auction/claims/texts.ts';
import { isDependencyDown, isHostJustLost } from '../../auction/start-order/dependency-down.ts';
import type { Failure } from '../../base/reasons/reason.ts';
import type { State } from '../../base/state.ts';
import { shorten } from '../../base/text/shorten.ts';
import type { Millis } from '../../base/time.ts';
import type { Service } from '../../model/services/read.ts';
import { type ClaimBody, MAX_CRASHES, MAX_LATE_CRASHES, MAX_LINE } from '../../rows/records/claim.ts';
import type { FailureKind } from './failures.ts';

/** A crash after this time is reported as `slow-crashes`. */
const LATE_MS = 30_000;

interface End {
  reason: Failure;
  kind: FailureKind;
  ranMs: Millis;
  retryAt: Millis;
}

function isOwnCrash(state: State, service: Service, { kind, reason }: End): boolean {
  if (kind !== 'crash' || reason.kind === 'container-lost' || reason.kind === 'container-removed')
    return false;
  return !isHostJustLost(state) && !isDependencyDown(state, service);
}

export function exitOf(
  state: State,
  service: Service,
  { body }: ClaimEntry,
  end: End,
): ClaimBody['lastExit'] {
  const at = Math.floor(state.wall);
  const { lateCrashes = [], crashes = lateCrashes, cleanEnds = 0 } = body.lastExit ?? {};
  const added = isOwnCrash(state, service, end) ? [at] : [];
  return {
    at,
    text: shorten(reasonText(state, end.reason), MAX_LINE),
    cleanEnds: end.kind === 'ended well' ? cleanEnds + 1 : 0,
    pauseMs: Math.round(end.retryAt - state.now),
    crashes: [...crashes, ...added].slice(-MAX_CRASHES),
    lateCrashes: end.ranMs < LATE_MS ? lateCrashes : [...lateCrashes, ...added].slice(-MAX_LATE_CRASHES),
  };
}
