/** Updates the load that this host reports to the others. */

import { fullestDisk } from '../base/load.ts';
import type { State } from '../base/state.ts';
import { isDiskTight } from './containers/kept.ts';

export function updateOwnLoad(state: State): void {
  const containers = [...state.local.containers.values()].filter((c) => c.state === 'running').length;
  const { cpuMille, memoryMille, disks } = state.local.usage;
  const disk = fullestDisk(disks, state.config.tunables);
  const { tunables } = state.config;
  // The disk has just become nearly full, so ended containers are to be removed (rule C19).
  if (isDiskTight(disk, tunables) && !isDiskTight(state.membership.load.disk, tunables))
    state.dirty.works = true;
  state.membership.load = { cpuMille, memoryMille, containers, ...(disk && { disk }) };
}
