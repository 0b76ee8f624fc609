/** Records that a standby takes the place of a volume, and tells each host what that means for its own copy (rules F4, F5). */
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { ownerBody } from '../../rows/records/table.ts';
import { MAX_FORGOTTEN, type VolumeBody, volumeId } from '../../rows/records/volume.ts';
import { writeAt } from '../../rows/records/write.ts';
import { isGlobal, type Service } from '../services/read.ts';
import { copiesOf, dataSince, holdersOf, homeOf, isSuperseded, lastTakeover } from './home.ts';
import { latestHome, TAKEOVER } from './home-row.ts';
import { volumesOf } from './of-slot.ts';
import { standbyRow } from './standbys.ts';

/** Gives up all copies of the volume for the standby on `host`. Older hosts obey too, since they read `forgotten`. */
export function writeTakeover(
  state: State,
  volume: string,
  host: HostId,
  how: Pick<VolumeBody, 'awaitsLease' | 'fromAside'> = {},
): void {
  const { forgotten = [], isShared = null } = latestHome(state.table, volume) ?? {};
  const holders = holdersOf(state, volume);
  const owner = homeOf(state, volume);
  // The owner's copy stands last, where `formerOwner` finds it.
  const given = copiesOf(state, volume)
    .filter(({ row }) => holders.includes(row.group))
    .sort((a, b) => Number(a.row.group === owner) - Number(b.row.group === owner))
    .map(({ row, body }): [HostId, Millis] => [row.group, body.since]);
  const stamp: [HostId, number] = [TAKEOVER, Math.max(state.meta.hlc, lastTakeover(state, volume) + 1)];
  writeAt(state, 'volume', volumeId(volume), 'home', {
    host,
    since: state.wall,
    filled: true,
    isShared,
    isStandby: true,
    dataSince: dataSince(state, volume),
    ...how,
    forgotten: [...forgotten.filter(([one]) => one !== TAKEOVER), ...given, stamp].slice(-MAX_FORGOTTEN),
  });
}

/** True if the host has taken the volume over, and its standby is not in the volume's place yet. */
export function mustInstall(state: State, volume: string, host = state.self): boolean {
  const home = latestHome(state.table, volume);
  if (!home?.isStandby || home.host !== host) return false;
  const isInstalled =
    ownerBody(state.table, 'copy', volumeId(volume), host, host)?.takeover === lastTakeover(state, volume);
  return !isInstalled && !holdersOf(state, volume).includes(host);
}

/** True while the host still has the standby that it is to install. */
export const isTakingOver = (state: State, volume: string, host: HostId): boolean =>
  mustInstall(state, volume, host) &&
  Boolean(latestHome(state.table, volume)?.fromAside ?? standbyRow(state, volume, host)?.held);

/** Returns the host whose data the last takeover has given up, as long as that data is in its place. */
export function formerOwner(state: State, volume: string): HostId | undefined {
  const { forgotten = [] } = latestHome(state.table, volume) ?? {};
  const [host] = forgotten[forgotten.findLastIndex(([one]) => one === TAKEOVER) - 1] ?? [];
  return host !== undefined && isSuperseded(state, volume, host) ? host : undefined;
}

/** True if the task would write data on this host that a takeover has given up. */
export const isOnGivenUpData = (state: State, service: Service, slot: Slot): boolean =>
  !isGlobal(service.spec) &&
  volumesOf(state, service, slot).some(({ name }) => isSuperseded(state, name, state.self));
