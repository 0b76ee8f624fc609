import type { State } from '../../../base/state.ts';
import { hostState } from '../../../membership/verdict/view.ts';
import { isGlobal } from '../../../model/services/read.ts';
import { volumeExists } from '../../../model/volumes/home.ts';
import { slotVolumes } from '../../../model/volumes/of-slot.ts';
import { latestEntry } from '../../../rows/records/table.ts';
import { volumeRowId } from '../../../rows/records/volume.ts';
import { type StartGate, waitAtGate } from './gate.ts';

/**
 * Waits before a task creates a volume that another host may have. After a partition, the rows about data
 * follow those of its service, and a host that leaves may still finish a start (rule D23).
 */
export const volumeMayExistGate: StartGate = (state, { service, work }) => {
  if (isGlobal(service.spec)) return 'go';
  if (!slotVolumes(state, service, work.slot).some(({ name }) => mayExistUnheard(state, name))) return 'go';
  work.createsAt ??= state.now + state.config.tunables.massGraceMs;
  if (state.now >= work.createsAt) return 'go';
  work.dueAt = work.createsAt;
  return waitAtGate('an answer from a host that may have its volume');
};

/**
 * True if no copy is known here, but one may exist: the choice of the home has not arrived yet, the home has
 * left, or the home or the host that chose it seems to have failed.
 */
function mayExistUnheard(state: State, volume: string): boolean {
  if (volumeExists(state, volume)) return false;
  const choice = latestEntry(state.table, 'volume', volumeRowId(volume), 'home');
  if (!choice) return true;
  if (choice.body.host && hostState(state, choice.body.host) === 'left') return true;
  return [choice.row.origin, choice.body.host].some((host) => host && hostState(state, host) === 'failed');
}
