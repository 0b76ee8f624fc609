/** The rollback of a stack ends the failure of a version, even where it replaces no container (rule C59). */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { hasEndedBadly } from '../../auction/start-order/awaited.ts';
import type { State } from '../../base/state.ts';
import { loadObject } from '../../model/objects/store.ts';
import { stackDeploysType } from '../../model/objects/types/stack-deploys.ts';
import { serviceVersions } from '../../model/services/history.ts';
import type { Service } from '../../model/services/read.ts';

/**
 * Returns what the stack's last deploy did to the service, if that deploy was rolled back and nobody has
 * tried a version since.
 */
export function undoneStackChange(state: State, { id, stack, back }: Service) {
  const last = stack === null ? undefined : loadObject(state, stackDeploysType, stack)?.at(-1);
  const change = last?.undone && last.services.find((one) => one.id === id);
  const deployed = change?.result === 'created' ? 1 : change?.versions?.[1];
  if (deployed === undefined) return undefined;
  const later = serviceVersions(state, id).filter(({ number }) => number > deployed);
  return later.every(({ failed }) => back && !failed) ? change : undefined;
}

/**
 * True for a failed job that the rollback has left as it is, since a rollback runs no job and removes no
 * service.
 */
export function isJobFailureUndone(state: State, job: Service): boolean {
  const change = undoneStackChange(state, job);
  if (!change || (change.result !== 'created' && !isDeployJob(state, job))) return false;
  return hasFailedRun(state, job);
}

const hasFailedRun = (state: State, job: Service): boolean =>
  job.slots.some((slot) => wantedVersionClaims(state, job, slot).some(({ body }) => hasEndedBadly(body)));
