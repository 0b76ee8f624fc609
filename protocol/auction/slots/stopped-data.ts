/**
 * Lists the volumes of stopped services. No container protects them from `docker volume prune`, and a start
 * would not notice the loss (rule C50).
 */

import type { State } from '../../base/state.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import { anonymousVolumesOf } from '../../model/volumes/anonymous.ts';
import { copyHostsOf, volumeHome } from '../../model/volumes/home.ts';
import { isOnEachHost } from '../../model/volumes/known.ts';
import { slotVolumes } from '../../model/volumes/of-slot.ts';
import { specifiedSlots } from './slots.ts';

/**
 * Lists the volumes and folders that the tasks of a service get at their next start, with or without a name.
 */
export function serviceVolumes(state: State, service: Service): string[] {
  const names = specifiedSlots(state, service).flatMap((slot) => [
    ...slotVolumes(state, service, slot).map(({ name }) => name),
    ...anonymousVolumesOf(state, slot).flatMap(({ volume, isFormer }) => (isFormer ? [] : volume)),
  ]);
  return [...new Set(names)];
}

/** Lists the data of stopped services that this host should have. */
export function stoppedServiceVolumes(state: State): string[] {
  const names = [...state.services.values()].filter(isStopped).flatMap((one) => serviceVolumes(state, one));
  return [...new Set(names)].filter(
    (name) =>
      copyHostsOf(state, name).includes(state.self) &&
      (volumeHome(state, name) === state.self || isOnEachHost(state, name)),
  );
}
