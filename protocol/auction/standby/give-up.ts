/** Gives up the anonymous volumes that would keep a stack down after its failover (rule D19). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { isGlobal } from '../../model/services/read.ts';
import { recordAbandonedCopy } from '../../model/volumes/abandoned.ts';
import { type AnonymousVolumeRecord, holdsDatabase } from '../../model/volumes/anonymous.ts';
import { anonymousDataOf } from '../../model/volumes/anonymous-data.ts';
import { copyHostsOf, giveUpCopy } from '../../model/volumes/home.ts';
import { slotVolumes } from '../../model/volumes/of-slot.ts';
import type { VolumeSet } from './sets.ts';

/** Lists the anonymous data of the tasks that fail over. */
export const anonymousDataOfSet = (state: State, { users }: VolumeSet): AnonymousVolumeRecord[] =>
  users.flatMap(({ service, slot }) => anonymousDataOf(state, service, slot));

/**
 * Lists the anonymous data of those other tasks of the set's stacks that have no further volume to wait for.
 */
function dataOfNeighbours(state: State, { users }: VolumeSet): AnonymousVolumeRecord[] {
  const stacks = users.flatMap(({ service }) => service.stack ?? []);
  return [...state.services.values()]
    .filter(({ stack, spec }) => stack !== null && stacks.includes(stack) && !isGlobal(spec))
    .flatMap((service) =>
      service.slots.flatMap((slot) => {
        const data = anonymousDataOf(state, service, slot);
        const isAll = data.length === slotVolumes(state, service, slot).length;
        return isAll && !data.some(holdsDatabase) ? data : [];
      }),
    );
}

/** The files stay on the former primary. Returns a note for each volume. */
export function giveUpAnonymousData(
  state: State,
  set: VolumeSet,
  primary: HostId,
  spared: readonly string[] = [],
): string[] {
  const others = isLostHost(state, primary) ? dataOfNeighbours(state, set) : [];
  const given = [...anonymousDataOfSet(state, set), ...others].filter(
    ({ host, volume }) => host === primary && !spared.includes(volume),
  );
  return [...new Map(given.map((one) => [one.volume, one])).values()].map(({ volume, task, path, since }) => {
    recordAbandonedCopy(state, volume, since);
    const older = copyHostsOf(state, volume).find((host) => host !== primary);
    giveUpCopy(state, volume, primary);
    const start =
      older === undefined ? `an empty ${path}` : `the older copy of ${path} on ${hostName(state, older)}`;
    return `${task} starts with ${start}, which has no standby: its files stay in volume ${volume} on ${hostName(state, primary)}`;
  });
}
