/**
 * Shortens a delta for a copy of the zone in another thread: of a service's tasks, only the changed ones are
 * sent.
 */

import { applyListEdits, type ListEdit, listEdits } from '../../base/list-edits.ts';
import type { MeshZone } from './zone.ts';
import { slotOfZoneTask, type ZoneDelta, type ZoneService, type ZoneTask } from './zone-view.ts';

interface ServicePatch extends Omit<ZoneService, 'tasks' | 'starting'> {
  tasks: ListEdit<ZoneTask>[];
  starting: ListEdit<ZoneTask>[];
}

export interface ZonePatch extends Omit<ZoneDelta, 'services'> {
  services: [id: string, service: ServicePatch | null][];
}

/** `zone` must not have the delta yet. */
export function patchOfDelta(zone: MeshZone, delta: ZoneDelta): ZonePatch {
  const services = delta.services.map(([id, service]): ZonePatch['services'][number] => {
    if (!service) return [id, null];
    const before = zone.services.get(id)?.service;
    const tasks = listEdits(before?.tasks ?? [], service.tasks, slotOfZoneTask);
    const starting = listEdits(before?.starting ?? [], service.starting ?? [], slotOfZoneTask);
    return [id, { ...service, tasks, starting }];
  });
  return { ...delta, services };
}

/** `zone` must be a copy of the one for which the patch was made. */
export function deltaOfPatch(zone: MeshZone, patch: ZonePatch): ZoneDelta {
  const services = patch.services.map(([id, changes]): ZoneDelta['services'][number] => {
    if (!changes) return [id, null];
    const before = zone.services.get(id)?.service;
    const tasks = applyListEdits(before?.tasks ?? [], changes.tasks);
    const starting = applyListEdits(before?.starting ?? [], changes.starting);
    return [id, { ...changes, tasks, starting }];
  });
  return { ...patch, services };
}
