/** Decides which services may have their tasks moved although no operator asked for it (rule C43). */

import { isOneOff } from '../../auction/placement/one-off.ts';
import { viewSlot } from '../../auction/placement/slots.ts';
import { REBALANCE_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { hasAnonymousVolumes } from '../../model/services/options/mounts.ts';
import { isGlobal, isJob, type Service } from '../../model/services/read.ts';
import { anonymousFor } from '../../model/volumes/anonymous.ts';
import { hasVolumes } from '../../model/volumes/of-slot.ts';
import { replacementOf } from '../../model/volumes/replacement.ts';
import { RUN } from '../../rows/records/claim.ts';
import { hasOldRows } from './rollout.ts';

export function isMovable(state: State, service: Service): boolean {
  const { spec, slots } = service;
  if (isGlobal(spec) || isJob(spec) || isOneOff(service)) return false;
  const hasData = hasVolumes(service) || hasAnonymousVolumes(spec.TaskTemplate);
  if (hasData || slots.some((slot) => state.groups.has(slot) || anonymousFor(state, slot).length > 0))
    return false;
  if (spec.UpdateConfig?.Order === 'stop-first' || replacementOf(service).isStopFirst) return false;
  const setting = spec.Labels?.[REBALANCE_LABEL];
  if (setting !== undefined) return setting === 'true';
  // A service with one replica may break if two tasks run at once. A task that is not always restarted is probably a job.
  return slots.length > 1 && (spec.TaskTemplate.RestartPolicy?.Condition ?? 'any') === 'any';
}

/** Returns true if no update of the service is under way, and all its tasks that have a host are healthy. */
export function isSteady(state: State, service: Service): boolean {
  // After a rollback the claims of older generations stay (rule C23).
  if (service.alike.length === 0 && hasOldRows(state, service)) return false;
  return service.slots.every((slot) => {
    const { holder, older, leaving, blocked } = viewSlot(state, service, slot);
    return (
      older.length + leaving.length === 0 && !blocked && (holder?.body.run ?? RUN.healthy) === RUN.healthy
    );
  });
}
