/** Records that a standby takes the place of a volume, and tells each host what that means for its own copy (rules F4, F5). */
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { ownerBody } from '../../rows/records/table.ts';
import { MAX_FORGOTTEN, type VolumeBody, volumeId } from '../../rows/records/volume.ts';
import { writeAt } from '../../rows/records/write.ts';
import { isGlobal, type Service } from '../services/read.ts';
import { copiesOf, dataSince, holdersOf, homeOf, isSuperseded, lastFailover } from './home.ts';
import { FAILOVER, latestHome, latestSharing } from './home-row.ts';
import { volumesOf } from './of-slot.ts';
import { standbyRow } from './standbys.ts';

/** Gives up all copies of the volume for the standby on `host`. Older hosts obey too, since they read `forgotten`. */
export function writeFailover(
  state: State,
  volume: string,
  host: HostId,
  how: Pick<VolumeBody, 'awaitsLease' | 'fromAside'> = {},
): void {
  const { forgotten = [] } = latestHome(state.table, volume) ?? {};
  const holders = holdersOf(state, volume);
  const primary = homeOf(state, volume);
  // The primary's copy stands last, where `formerPrimary` finds it.
  const given = copiesOf(state, volume)
    .filter(({ row }) => holders.includes(row.group))
    .sort((a, b) => Number(a.row.group === primary) - Number(b.row.group === primary))
    .map(({ row, body }): [HostId, Millis] => [row.group, body.since]);
  const stamp: [HostId, number] = [FAILOVER, Math.max(state.meta.hlc, lastFailover(state, volume) + 1)];
  writeAt(state, 'volume', volumeId(volume), 'home', {
    host,
    since: state.wall,
    filled: true,
    isShared: latestSharing(state.table, volume),
    isStandby: true,
    dataSince: dataSince(state, volume),
    ...how,
    forgotten: [...forgotten.filter(([one]) => one !== FAILOVER), ...given, stamp].slice(-MAX_FORGOTTEN),
  });
}

/** True if the volume has failed over to the host, whose standby is not in the volume's place yet. */
export function mustInstall(state: State, volume: string, host = state.self): boolean {
  const home = latestHome(state.table, volume);
  if (!home?.isStandby || home.host !== host) return false;
  const isInstalled =
    ownerBody(state.table, 'copy', volumeId(volume), host, host)?.takeover === lastFailover(state, volume);
  return !isInstalled && !holdersOf(state, volume).includes(host);
}

/** True while the host still has the standby that it is to install. */
export const isFailingOver = (state: State, volume: string, host: HostId): boolean =>
  mustInstall(state, volume, host) &&
  Boolean(latestHome(state.table, volume)?.fromAside ?? standbyRow(state, volume, host)?.held);

/** Returns the host whose data the last failover has given up, as long as that data is in its place. */
export function formerPrimary(state: State, volume: string): HostId | undefined {
  const { forgotten = [] } = latestHome(state.table, volume) ?? {};
  const [host] = forgotten[forgotten.findLastIndex(([one]) => one === FAILOVER) - 1] ?? [];
  return host !== undefined && isSuperseded(state, volume, host) ? host : undefined;
}

/** True if the task would write data on this host that a failover has given up. */
export const isOnGivenUpData = (state: State, service: Service, slot: Slot): boolean =>
  !isGlobal(service.spec) &&
  volumesOf(state, service, slot).some(({ name }) => isSuperseded(state, name, state.self));
