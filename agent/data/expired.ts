/** Deletes the volumes of a stack that has expired (rule A9). The duty tries again until none is left. */
import type { ActionOutcome } from '../../protocol/control/duties/duty.ts';
import { volumeInfo } from '../../protocol/views/queries/volumes.ts';
import { removeUnusedVolumes } from './clone/remove.ts';
import type { CloneStepContext } from './clone/steps.ts';
import type { StandbyContext } from './standby/open.ts';
import { removeStandbys } from './standby/remove.ts';

export async function deleteExpiredVolumes(
  member: CloneStepContext & StandbyContext,
  names: readonly string[],
): Promise<ActionOutcome> {
  const faults: string[] = [];
  for (const name of names) {
    const volume = member.loop.read((state) => volumeInfo(state, name));
    // Wait for hosts that are away. Otherwise the copy would be forgotten, and stay on that host's disk.
    const away = volume.copies.find(({ state }) => state !== 'alive' && state !== 'left');
    if (away) return { ok: false, error: `${away.host}, which has ${name}, is ${away.state}` };
    // A standby that outlives its volume is kept as a volume of its own.
    if (volume.services.length === 0) await removeStandbys(member, volume, volume.standby?.copies ?? [], []);
    faults.push(...(await removeUnusedVolumes(member, [name])));
  }
  return faults[0] === undefined ? { ok: true } : { ok: false, error: faults[0] };
}
