/**
 * The rollback of a stack ends the failure of a job, although it runs no job and removes no service (rule
 * C59).
 */

import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { hasEndedBadly } from '../../auction/start-order/awaited.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { askedRelease } from '../../model/services/releases/list.ts';
import { isDeployRolledBack, stackDeploys } from '../queries/deploys.ts';

export function isJobFailureUndone(state: State, job: Service): boolean {
  const hasFailedRun = job.slots.some((slot) =>
    wantedVersionClaims(state, job, slot).some(({ body }) => hasEndedBadly(body)),
  );
  if (!hasFailedRun || job.stack === null) return false;
  const { id = job.generation } = askedRelease(job.releases) ?? {};
  const last = stackDeploys(state, job.stack).at(-1);
  if (last?.stored?.undone) return last.stored.services.some((one) => one.id === job.id);
  return isDeployRolledBack(state, job.stack, id);
}
