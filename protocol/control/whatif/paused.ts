/** Finds the tasks that a fence would pause on the surviving hosts of a simulation (rule F8). */

import { taskName } from '../../auction/slots/task-name.ts';
import { volumesWithStandbyRows } from '../../auction/standby/write.ts';
import type { HostId } from '../../base/identity.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { hostName, liveHosts, presentHosts } from '../../membership/verdict/view.ts';
import { slotVolumes } from '../../model/volumes/of-slot.ts';
import { standbyPlan } from '../../model/volumes/standbys.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { isClaimRunning, type TaskFate } from './tasks.ts';

function volumesWithoutLease(trial: State): string[] {
  const live = liveHosts(trial);
  if (2 * live.length > presentHosts(trial).length) return [];
  const isSilent = (host: HostId): boolean => !live.includes(host) && !isRemovedHost(trial.table, host);
  return volumesWithStandbyRows(trial).filter((volume) =>
    standbyPlan(trial, volume)?.fence?.heirs.some(isSilent),
  );
}

/** Leaves out the tasks that have one of the `known` fates. */
export function fencedTaskFates(trial: State, known: readonly TaskFate[]): TaskFate[] {
  const fenced = volumesWithoutLease(trial);
  if (fenced.length === 0) return [];
  const seen = new Set(known.map(({ slot }) => slot));
  const fates: TaskFate[] = [];
  for (const claim of liveHosts(trial).flatMap((host) => claimsOfHost(trial, host))) {
    const slot = claim.row.id;
    const service = trial.services.get(slotService(slot));
    if (!service || seen.has(slot) || !isClaimRunning(trial, claim)) continue;
    const volume = slotVolumes(trial, service, slot).find(({ name }) => fenced.includes(name));
    if (!volume) continue;
    const from = hostName(trial, claim.row.origin);
    seen.add(slot);
    fates.push({
      task: taskName(trial, slot),
      service: service.name,
      outcome: 'paused',
      from,
      to: null,
      why: `${volume.name} is fenced while ${from} reaches neither a majority of the hosts nor its standby`,
      slot,
      serves: false,
      isLeaving: false,
    });
  }
  return fates;
}
