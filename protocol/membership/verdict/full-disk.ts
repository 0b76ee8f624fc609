/**
 * Heartbeats carry the state of a disk only to nearby hosts. So a host records a disk that is nearly full
 * (rule R11).
 */

import type { HostId } from '../../base/identity.ts';
import { type DiskFullness, fullestDisk, type HostLoad } from '../../base/load.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { type HostBody, MAX_DATA_DISKS, MAX_DISK_NAMES_LENGTH } from '../../rows/records/host.ts';
import { isHeard } from './verdict.ts';
import { hostBody, loadOf } from './view.ts';

const NEARLY_FULL_MILLE = 900;

const fullDiskIn = (load: HostLoad | undefined): DiskFullness | undefined =>
  load?.disk && (load.disk.isFull || load.disk.usedMille >= NEARLY_FULL_MILLE) ? load.disk : undefined;

/**
 * Returns the host's disk if it is nearly full. Heartbeats count before the record, since a full disk may
 * prevent writing it.
 */
export function fullDiskOf(state: State, host: HostId): DiskFullness | undefined {
  const isNear = host === state.self || isHeard(state, state.membership.peers.get(host));
  const load = isNear ? loadOf(state, host) : undefined;
  return load ? fullDiskIn(load) : hostBody(state, host)?.fullDisk;
}

export const fullDiskForRecord = (state: State): DiskFullness | undefined =>
  fullDiskIn(state.membership.load);

/**
 * Returns the nearly full data disks for the host record; heartbeats do not carry them. Keeps those in `held`
 * until the first measurement after a start.
 */
export function fullDataDisksForRecord(
  { local, config }: State,
  held: HostBody | undefined,
): HostBody['fullDataDisks'] {
  if (!local.usage.dataDisks) return held?.fullDataDisks;
  const full = local.usage.dataDisks.flatMap(({ names, isOfVolumes, bytes, inodes }) => {
    const disk = fullestDisk([bytes, inodes], config.tunables);
    if (!disk || disk.usedMille < NEARLY_FULL_MILLE) return [];
    const isOfFiles = disk.usedMille > (fullestDisk([bytes], config.tunables)?.usedMille ?? 0);
    return {
      ...disk,
      names: elideMiddle(shortList(names, 3), MAX_DISK_NAMES_LENGTH),
      isOfFiles,
      isOfVolumes,
    };
  });
  return full.length > 0
    ? full.sort((a, b) => b.usedMille - a.usedMille).slice(0, MAX_DATA_DISKS)
    : undefined;
}
