/** Gives the anonymous volumes of a backup back to their tasks (rule D19). */

import type { AnonymousVolumeInBackup } from '../../base/contract/backup.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { writeRow } from '../../rows/records/write.ts';
import { restoredSlotOf, slotOfTask } from './anonymous.ts';
import { presentAnonymousVolumes } from './anonymous-data.ts';
import { ownCopy } from './home.ts';
import { anonymousUseOf } from './of-slot.ts';

export function anonymousVolumeForBackup(state: State, volume: string): AnonymousVolumeInBackup | undefined {
  const use = anonymousUseOf(state, volume);
  return use && { task: use.task, path: use.path, seededBy: use.seededBy };
}

/** Returns the volume that the task has at that path now. A restore treats it as the saved one. */
export function presentVolumeFor(state: State, { task, path }: AnonymousVolumeInBackup): string | undefined {
  const slot = slotOfTask(state, task);
  const service = slot === undefined ? undefined : state.services.get(slotService(slot));
  if (slot === undefined || !service) return undefined;
  return presentAnonymousVolumes(state, service, slot).find((one) => one.path === path)?.volume;
}

/** Any operator host may write this. If it has no copy, its row counts as that of a deleted one. */
export function assignAnonymousVolume(state: State, volume: string, saved: AnonymousVolumeInBackup): null {
  if (presentVolumeFor(state, saved) !== undefined) return null;
  const slot = restoredSlotOf(saved.task);
  const unnamed = {
    ...saved,
    slot,
    generation: '',
    isFormer: false,
    holds: 'files',
    isWritten: true,
  } as const;
  const copy = ownCopy(state, volume) ?? { since: state.wall, gone: true };
  writeRow(state, 'copy', volume, state.self, { ...copy, unnamed });
  return null;
}
