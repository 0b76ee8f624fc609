/** Says how a service's release is at the time when the next one replaces it (rule C76). */

import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { slotsWhenStarted } from '../../auction/slots/slots.ts';
import type { State } from '../../base/state.ts';
import { hasJobMode } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import type { ReleaseEnding } from '../../model/services/releases/record.ts';
import { mayHaveWrittenData, updateOutcome } from '../../views/queries/update-outcome.ts';
import { hasCrashedOnTrial, repeatedCrashes } from '../../views/trial/crashes.ts';
import { recentlyFailedPaths } from '../../views/trial/failing-path.ts';

export function endingOf(state: State, service: Service): ReleaseEnding {
  const { spec, schedule } = service;
  const claims = slotsWhenStarted(state, service).flatMap((slot) =>
    wantedVersionClaims(state, service, slot),
  );
  const hasEnded = claims.length > 0 && claims.every(({ body }) => body.finished && body.exitCode === 0);
  const outcome = updateOutcome(state, service);
  return {
    ...outcome,
    hasData: mayHaveWrittenData(state, service),
    wasFailing:
      outcome.updateFailure !== undefined ||
      repeatedCrashes(state, service) !== undefined ||
      recentlyFailedPaths(state, service).length > 0,
    crashedOnTrial: hasCrashedOnTrial(state, service),
    hadFinished: !schedule && (hasJobMode(spec) || hasEnded),
  };
}
