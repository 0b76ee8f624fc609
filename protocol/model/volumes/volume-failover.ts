/**
 * Records that a standby takes the place of a volume, and tells each host what that means for its own copy
 * (rules F4, F5).
 */
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { bodyByOrigin } from '../../rows/records/table.ts';
import { MAX_FORGOTTEN_COPIES, type VolumeBody, volumeRowId } from '../../rows/records/volume.ts';
import { writeAtCommandStamp } from '../../rows/records/write.ts';
import { isGlobal, type Service } from '../services/read.ts';
import {
  copiesOf,
  copyHostsOf,
  dataCreatedAt,
  isCopySuperseded,
  lastFailoverStamp,
  volumeHome,
} from './home.ts';
import { FAILOVER_STAMP_KEY, latestHomeRow, latestSharedFlag } from './home-row.ts';
import { slotVolumes } from './of-slot.ts';
import { standbyRow } from './standbys.ts';

/** Gives up all copies of the volume for the standby on `host`. */
export function writeFailover(
  state: State,
  volume: string,
  host: HostId,
  how: Pick<VolumeBody, 'awaitsLease' | 'fromAside'> = {},
): void {
  const { forgotten = [] } = latestHomeRow(state.table, volume) ?? {};
  const holders = copyHostsOf(state, volume);
  const primary = volumeHome(state, volume);
  // The primary's copy stands last, where `formerPrimary` finds it.
  const given = copiesOf(state, volume)
    .filter(({ row }) => holders.includes(row.group))
    .sort((a, b) => Number(a.row.group === primary) - Number(b.row.group === primary))
    .map(({ row, body }): [HostId, Millis] => [row.group, body.since]);
  const stamp: [HostId, number] = [
    FAILOVER_STAMP_KEY,
    Math.max(state.meta.hlc, lastFailoverStamp(state, volume) + 1),
  ];
  writeAtCommandStamp(state, 'volume', volumeRowId(volume), 'home', {
    host,
    since: state.wall,
    filled: true,
    isShared: latestSharedFlag(state.table, volume),
    isStandby: true,
    dataSince: dataCreatedAt(state, volume),
    ...how,
    forgotten: [...forgotten.filter(([one]) => one !== FAILOVER_STAMP_KEY), ...given, stamp].slice(
      -MAX_FORGOTTEN_COPIES,
    ),
  });
}

/** True if the volume has failed over to the host, whose standby is not in the volume's place yet. */
export function mustInstallStandby(state: State, volume: string, host = state.self): boolean {
  const home = latestHomeRow(state.table, volume);
  if (!home?.isStandby || home.host !== host) return false;
  const isInstalled =
    bodyByOrigin(state.table, 'copy', volumeRowId(volume), host, host)?.takeover ===
    lastFailoverStamp(state, volume);
  return !isInstalled && !copyHostsOf(state, volume).includes(host);
}

/** True while the host still has the standby that it is to install. */
export const isFailingOver = (state: State, volume: string, host: HostId): boolean =>
  mustInstallStandby(state, volume, host) &&
  Boolean(latestHomeRow(state.table, volume)?.fromAside ?? standbyRow(state, volume, host)?.held);

/** Returns the host whose data the last failover has given up, as long as that data is in its place. */
export function formerPrimary(state: State, volume: string): HostId | undefined {
  const { forgotten = [] } = latestHomeRow(state.table, volume) ?? {};
  const [host] = forgotten[forgotten.findLastIndex(([one]) => one === FAILOVER_STAMP_KEY) - 1] ?? [];
  return host !== undefined && isCopySuperseded(state, volume, host) ? host : undefined;
}

/** True if the task would write data on this host that a failover has given up. */
export const isOnSupersededData = (state: State, service: Service, slot: Slot): boolean =>
  !isGlobal(service.spec) &&
  slotVolumes(state, service, slot).some(({ name }) => isCopySuperseded(state, name, state.self));
