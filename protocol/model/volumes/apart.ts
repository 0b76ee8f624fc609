/** Finds a task that can run nowhere, since its volumes are on different hosts (rule D32). */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { colocatedSlots } from '../services/groups.ts';
import { isGlobal } from '../services/read.ts';
import { volumeExists, volumeHome } from './home.ts';
import { isLostHomeMarker } from './lost.ts';
import { foldersReadBy, slotVolumeNames, volumeLabel } from './of-slot.ts';

interface VolumeAtHome {
  volume: string;
  home: HostId;
}

/** Lists the volumes of the task and of those that run with it. Empty if they are all on one host. */
export function volumesApart(state: State, slot: Slot): VolumeAtHome[] {
  const names = colocatedSlots(state, slot).flatMap((one) => {
    const service = state.services.get(slotService(one));
    if (!service || isGlobal(service.spec)) return [];
    return [...slotVolumeNames(state, one), ...foldersReadBy(state, service)];
  });
  const all = [...new Set(names)].flatMap((volume) => {
    const home = volumeExists(state, volume) ? volumeHome(state, volume) : null;
    return home === null || isLostHomeMarker(home) ? [] : { volume, home };
  });
  return all.some(({ home }) => home !== all[0]?.home) ? all : [];
}

export function whyVolumesApart(state: State, slot: Slot): string | undefined {
  const places = [...Map.groupBy(volumesApart(state, slot), ({ home }) => home)].map(([home, there]) => {
    const labels = there.map(({ volume }) => volumeLabel(state, volume));
    return `${shortList(labels, 3)} on ${hostName(state, home)}`;
  });
  return places.length > 0 ? `its volumes are on different hosts: ${places.join(', ')}` : undefined;
}
