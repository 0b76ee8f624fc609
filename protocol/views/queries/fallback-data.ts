/** Finds the data that only the last version that worked has, while that version may run (rule G13). */

import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { specOfVersion } from '../../model/services/releases.ts';
import { isVolumeUsedBy, multiHostSourcesOf, remoteVolumesOf } from '../../model/volumes/of-slot.ts';
import { updateOutcome } from './update-outcome.ts';

/**
 * Returns the service with the specification of its last working version, if an update to other mounts has
 * not succeeded so far.
 */
export function fallbackWithOtherMounts(state: State, service: Service): Service | undefined {
  const { spec, fallback } = service;
  if (!fallback || sameValue(fallback.task.ContainerSpec.Mounts, spec.TaskTemplate.ContainerSpec.Mounts))
    return undefined;
  if (!updateOutcome(state, service).isUnproven) return undefined;
  return { ...service, spec: specOfVersion(spec, fallback) };
}

/** Lists the services that have this volume on a single host, and only in their last working version. */
export const fallbackUsersOf = (state: State, volume: string): Service[] =>
  [...state.services.values()].filter((service) => {
    const former = fallbackWithOtherMounts(state, service);
    if (!former || isGlobal(former.spec) || isVolumeUsedBy(state, service, volume)) return false;
    const onAnyHost = [...remoteVolumesOf(former), ...multiHostSourcesOf(former.spec)];
    return !onAnyHost.includes(volume) && isVolumeUsedBy(state, former, volume);
  });
