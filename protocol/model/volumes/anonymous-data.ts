/** Decides which anonymous volumes are data, and so count like named volumes (rule D19). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath } from '../../base/formats/folder.ts';
import { VOLUME_DATA_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import { isRebooting } from '../../membership/verdict/shutdown.ts';
import { isDrained } from '../../membership/verdict/view.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { checkedMountsOf, isAnonymousMount, type SpecMount } from '../services/options/mounts.ts';
import type { Service } from '../services/read.ts';
import { type AnonymousVolumeRecord, anonymousVolumesOf, hasFiles, holdsDatabase } from './anonymous.ts';

export const mountAt = ({ TaskTemplate }: ServiceSpec, path: string): SpecMount | undefined =>
  checkedMountsOf(TaskTemplate).find(({ Target }) => cleanPath(Target) === path);

/** Returns what `x-shoal: {data: ...}` says about a mount without a source; undefined if nothing. */
export function declaredAsData(mount: SpecMount | undefined): boolean | undefined {
  const label = mount?.Type === 'volume' ? mount.VolumeOptions?.Labels?.[VOLUME_DATA_LABEL] : undefined;
  return label === undefined ? undefined : label !== 'false';
}

/** False if the service has another mount at this path, or declares it as scratch space. */
export function keepsAnonymousPath(spec: ServiceSpec, path: string): boolean {
  const mount = mountAt(spec, path);
  return mount === undefined || (isAnonymousMount(mount) && declaredAsData(mount) !== false);
}

/** Lists the volumes that the slot has now, whether or not they are written: the latest at each path. */
export function presentAnonymousVolumes(
  state: State,
  { spec }: Service,
  slot: Slot,
): AnonymousVolumeRecord[] {
  if (state.table.unnamedBySlot.size === 0) return [];
  const all = anonymousVolumesOf(state, slot).filter(({ isFormer }) => !isFormer);
  const latest = new Map(all.map((one) => [one.path, one]));
  return [...latest.values()].filter(({ path, isGivenUp }) => !isGivenUp && keepsAnonymousPath(spec, path));
}

export const writtenAnonymousVolumes = (state: State, service: Service): AnonymousVolumeRecord[] =>
  service.slots
    .flatMap((slot) => presentAnonymousVolumes(state, service, slot))
    .filter(({ isWritten }) => isWritten);

/** Lists the anonymous volumes that tie the slot to their host. */
export const anonymousDataOf = (state: State, service: Service, slot: Slot): AnonymousVolumeRecord[] =>
  presentAnonymousVolumes(state, service, slot).filter((one) => holdsTask(state, service, one));

function holdsTask(state: State, service: Service, one: AnonymousVolumeRecord): boolean {
  // Hosts of 0.8 wait only for these volumes.
  if (holdsDatabase(one) || one.holds === 'aof') return true;
  const isExpected = isThereOrExpected(state, one.host);
  if (one.isWritten) return isExpected || !doesOtherReplicaServe(state, service, one.slot);
  // Redis may write its first snapshot only when it stops, so a planned stop must count on that file.
  if (one.hasRdb) return isExpected;
  // No volume is marked as written during an upgrade.
  return hasFiles(one) && isRebooting(state, one.host);
}

/** A drained host may be off for the maintenance for which it was drained. */
const isThereOrExpected = (state: State, host: HostId): boolean =>
  !isLostHost(state, host) ||
  (!isRemovedHost(state.table, host) && (isRebooting(state, host) || isDrained(state, host)));

const doesOtherReplicaServe = (state: State, { slots }: Service, slot: Slot): boolean =>
  slots.some(
    (other) =>
      other !== slot &&
      entriesOf(state.table, 'claim', other).some(
        ({ row, body }) => isHealthy(body) && !isLostHost(state, row.origin),
      ),
  );
