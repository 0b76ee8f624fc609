/**
 * A volume is lost if a restored backup names it and no host has its files (rule D22). Its home is then a
 * name that no host has.
 */

import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { MAX_FORGOTTEN_COPIES, volumeRowId } from '../../rows/records/volume.ts';
import { writeAtCommandStamp } from '../../rows/records/write.ts';
import type { Service } from '../services/read.ts';
import { latestHomeRow, latestSharedFlag } from './home-row.ts';
import { foldersReadBy, slotVolumes } from './of-slot.ts';

const PREFIX = 'lost:';
/** The home's row has room for this many characters. */
const MAX_HOME = 40;

/** Returns the value that stands in for the home of a volume that was lost with the host of this name. */
export const lostHomeMarker = (hostName: string): HostId => `${PREFIX}${hostName}`.slice(0, MAX_HOME);

export const isLostHomeMarker = (host: HostId): boolean => host.startsWith(PREFIX);

/**
 * Returns the name of the host that had a lost volume, or '' for a global service. Null: the volume is not
 * lost.
 */
export function lostHostName(state: State, volume: string): string | null {
  const host = latestHomeRow(state.table, volume)?.host;
  return host && isLostHomeMarker(host) ? host.slice(PREFIX.length) : null;
}

/** Lists the lost volumes and folders that a task mounts. */
export const lostVolumesOf = (state: State, service: Service, slot: Slot): string[] =>
  [...slotVolumes(state, service, slot).map(({ name }) => name), ...foldersReadBy(state, service)].filter(
    (name) => lostHostName(state, name) !== null,
  );

/** Returns why the task waits. Null: none of its volumes is lost. */
export function whyDataLost(state: State, service: Service, slot: Slot): string | null {
  const [lost] = lostVolumesOf(state, service, slot);
  return lost === undefined ? null : `waiting for its data: ${lost} is lost`;
}

/**
 * Ends the wait for a lost volume. The row keeps the time, so that the same backup does not begin the wait
 * again.
 */
export function giveUpLostVolume(state: State, volume: string): null {
  const { forgotten = [] } = latestHomeRow(state.table, volume) ?? {};
  const given: [HostId, Millis] = [PREFIX, state.wall];
  writeAtCommandStamp(state, 'volume', volumeRowId(volume), 'home', {
    host: null,
    since: state.wall,
    filled: false,
    isShared: latestSharedFlag(state.table, volume),
    forgotten: [...forgotten, given].slice(-MAX_FORGOTTEN_COPIES),
  });
  return null;
}

export const isLostGivenUpSince = (state: State, volume: string, time: Millis): boolean =>
  latestHomeRow(state.table, volume)?.forgotten.some(([host, at]) => host === PREFIX && at >= time) ?? false;
