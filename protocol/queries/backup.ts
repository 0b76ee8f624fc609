/** Lists the desired state as objects that commands can create again: the main part of a backup. */

import { refusedDigests } from '../autoupdate/refused.ts';
import { updateSets } from '../autoupdate/sets.ts';
import type { BackupHost, BackupService, BackupVolume, NetworkInput } from '../contract/api.ts';
import { filledHome } from '../data/volumes/home.ts';
import { hostnamesOf } from '../data/volumes/hostnames.ts';
import { isGivenUpSince, lostHome } from '../data/volumes/lost.ts';
import { heldSharing, unnamedUseOf } from '../data/volumes/of-slot.ts';
import { allUnnamed } from '../data/volumes/unnamed.ts';
import { succeededBy } from '../data/volumes/writers.ts';
import { hostName, knownHosts, operatorLabels } from '../membership/view.ts';
import { list } from '../objects/store.ts';
import { network } from '../objects/types/network.ts';
import { isOneOff } from '../placement/one-off.ts';
import type { Entry } from '../records/kind.ts';
import { entriesOf, latest } from '../records/table.ts';
import { volumeId } from '../records/volume.ts';
import { serviceRows } from '../services/rows.ts';
import { slotService } from '../slot.ts';
import type { State } from '../state.ts';
import { listVolumes } from './volumes.ts';

/** Lists the services. One-off commands (`shoal run`) are left out, since a restore would run them again. */
export function backupServices(state: State): BackupService[] {
  const inUse = allUnnamed(state).filter(({ volume, isFormer }) => !isFormer && unnamedUseOf(state, volume));
  const sets = updateSets(state);
  return [...state.services.values()]
    .filter((service) => !isOneOff(service))
    .map((service) => {
      const { id, name, spec } = service;
      const set = sets.find(({ members }) => members.includes(service));
      const refused = set ? refusedDigests(state, set, service) : [];
      const succeeds = succeededBy(state, id).flatMap((other) => state.services.get(other)?.name ?? []);
      const unnamed = [...new Set(inUse.flatMap(({ slot, path }) => (slotService(slot) === id ? path : [])))];
      return {
        name,
        spec,
        ...(succeeds.length > 0 && { succeeds }),
        ...(unnamed.length > 0 && { unnamed }),
        ...(refused.length > 0 && { refused }),
        stamp: stampOf(serviceRows(state.table, id)),
      };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Lists the hosts that operators have changed. */
export const backupHosts = (state: State): BackupHost[] =>
  knownHosts(state)
    .filter((host) => entriesOf(state.table, 'node', host).length > 0)
    .map((host) => ({
      id: host,
      name: hostName(state, host),
      availability: availabilityOf(state, host),
      ...(latest(state.table, 'node', host, 'availability')?.body.value === 'pause' && { isPaused: true }),
      labels: operatorLabels(state, host),
      stamp: stampOf(entriesOf(state.table, 'node', host)),
    }));

/** Lists where the data of services is. Without this a restored service would begin with an empty volume on another host. */
export const backupVolumes = (state: State): BackupVolume[] =>
  // No task would follow a volume without a name to a new host.
  listVolumes(state)
    .filter(({ unnamed }) => !unnamed)
    .flatMap(({ name, host, hostId, copies, lostOn }): BackupVolume[] => {
      const hostnames = hostnamesOf(state, name);
      const rest = {
        ...(hostnames.length > 0 && { hostnames }),
        isShared: heldSharing(state, name) ?? false,
        stamp: stampOf(entriesOf(state.table, 'volume', volumeId(name))),
      };
      if (lostOn !== undefined)
        return [{ name, host: lostHome(lostOn), hostName: lostOn, isLost: true, ...rest }];
      const hasData = host !== null && hostId !== null && copies.some(({ isUsed }) => isUsed);
      const beganEmpty = filledHome(state, name) === null && !isGivenUpSince(state, name, 0);
      return hasData
        ? [{ name, host: hostId, hostName: host, ...(beganEmpty && { beganEmpty }), ...rest }]
        : [];
    });

export const backupNetworks = (state: State): NetworkInput[] =>
  list(state, network).flatMap(({ value }) => value ?? []);

const stampOf = (entries: readonly Entry[]): number => Math.max(0, ...entries.map(({ row }) => row.hlc));

function availabilityOf({ table }: State, host: string): BackupHost['availability'] {
  const value = latest(table, 'node', host, 'availability')?.body.value;
  return value === 'active' || value === 'drain' ? value : null;
}
