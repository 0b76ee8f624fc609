/** Decides which services may have their tasks moved although no operator asked for it (rule C43). */

import { runningClaims, viewSlot } from '../../auction/slots/slots.ts';
import { disruptionBudget } from '../../auction/updates/disruption-budget.ts';
import { REBALANCE_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { hasAnonymousVolumes } from '../../model/services/options/mounts.ts';
import { isGlobal, isJobModeOrOneOff, type Service } from '../../model/services/read.ts';
import { inheritedAnonymousVolumes } from '../../model/volumes/inherited.ts';
import { hasVolumes } from '../../model/volumes/of-slot.ts';
import { replacementOf } from '../../model/volumes/replacement.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { changedProjectPaths } from './project-paths.ts';
import { hasOlderClaims } from './rollout.ts';

export const mayAutoMove = (state: State, service: Service): boolean =>
  whyNoAutoMove(state, service) === null;

export function whyNoAutoMove(state: State, service: Service): string | null {
  const { spec, slots } = service;
  if (isGlobal(spec) || isJobModeOrOneOff(service)) return 'it is a job or a global service';
  const hasData = hasVolumes(service) || hasAnonymousVolumes(spec.TaskTemplate);
  if (hasData || slots.some((slot) => inheritedAnonymousVolumes(state, slot).length > 0))
    return 'it has volumes';
  if (slots.some((slot) => state.groups.has(slot)))
    return 'its tasks run together with those of another service';
  if (spec.UpdateConfig?.Order === 'stop-first' || replacementOf(service).isStopFirst)
    return 'a replica would have to stop before it moves';
  if (changedProjectPaths(state, service).length > 0) return 'its files have changed since the last deploy';
  const setting = spec.Labels?.[REBALANCE_LABEL];
  if (setting !== undefined) return setting === 'true' ? null : 'it has `rebalance: false`';
  // A service with one replica may break if two tasks run at once. A task that is not always restarted is
  // probably a job.
  if (slots.length <= 1) return 'it has one replica';
  const isRestarted = (spec.TaskTemplate.RestartPolicy?.Condition ?? 'any') === 'any';
  return isRestarted ? null : 'its restart policy lets it move only with `rebalance: true`';
}

/** False while all tasks were placed by 0.5, so that an upgrade moves nothing (rule C65). */
export const mayRebalanceForSpread = (state: State, service: Service): boolean =>
  runningClaims(state, service).some(({ body }) => body.keepsSpread);

/** True while an auction is about to change the spread of the service. */
export const isBeingPlaced = ({ openSlots }: State, { slots }: Service): boolean =>
  slots.some((slot) => openSlots.get(slot)?.expected != null);

/**
 * Returns true if no update of the service is under way, all its tasks that have a host are healthy, and each
 * may be replaced (rule C80).
 */
export function isServiceSteady(state: State, service: Service): boolean {
  // After a rollback the claims of older generations stay (rule C23).
  if (service.alike.length === 0 && hasOlderClaims(state, service)) return false;
  const areHealthy = service.slots.every((slot) => {
    const { holder, older, leaving, blocked } = viewSlot(state, service, slot);
    return older.length + leaving.length === 0 && !blocked && (!holder || isHealthy(holder.body));
  });
  if (!areHealthy) return false;
  const budget = disruptionBudget(state, service);
  return service.slots.every((slot) => budget.awaitedBy(slot).length === 0);
}
