/**
 * Finds companions: the volumes of a stack that belong on one host, so that their standbys and backups are
 * from one point in time (rules D32, D33).
 */

import { standbySettingsOf, type VolumeSet, volumeSetsOf } from '../../auction/standby/sets.ts';
import { stackWritingSet, writerImageOf } from '../../auction/standby/together.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { isGlobal, isOneOff } from '../../model/services/read.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { slotVolumes } from '../../model/volumes/of-slot.ts';
import { whyNotBackedUp } from './contents.ts';
import { backupPlans } from './plans.ts';

/** Volumes that share a host anyway, and that have a standby or a backup. */
export interface ProtectedVolumeSet extends VolumeSet {
  isBackedUp: boolean;
  image: string;
}

export function protectedVolumeSets(state: State, stack: string): ProtectedVolumeSet[] {
  const plan = backupPlans(state).find((one) => one.kind === 'stack' && one.stack === stack);
  const services = [...state.services.values()].filter(
    (one) => one.stack === stack && !isGlobal(one.spec) && !isOneOff(one),
  );
  if (!plan && services.every(({ spec }) => standbySettingsOf(spec).size === 0)) return [];
  const mounted = services.flatMap((service) =>
    service.slots
      .flatMap((slot) => slotVolumes(state, service, slot))
      .filter(({ source }) => whyNotBackedUp(service, source) === null),
  );
  const saved = plan ? mounted.filter(({ source }) => !plan.settings.exclude?.includes(source)) : [];
  const sets = new Map<string, ProtectedVolumeSet>();
  for (const set of volumeSetsOf(state, mounted.map(({ name }) => name).sort())) {
    const isBackedUp = saved.some(({ name }) => volumesInSet(set).includes(name));
    if ((isBackedUp || set.settings) && stackWritingSet(state, set) === stack)
      sets.set(volumesInSet(set).join(), { ...set, isBackedUp, image: writerImageOf(state, set) });
  }
  return [...sets.values()];
}

export const volumesInSet = ({ volumes, fixed }: VolumeSet): string[] => [...volumes, ...fixed];

export const homeOfSet = (state: State, set: VolumeSet): HostId | undefined =>
  volumesInSet(set).flatMap((name) => volumeHome(state, name) ?? [])[0];

/**
 * Returns the other sets with the same image. They are replicas or members of a quorum, which are meant to be
 * apart.
 */
export const sameImageSets = (
  own: ProtectedVolumeSet,
  all: readonly ProtectedVolumeSet[],
): ProtectedVolumeSet[] => all.filter((other) => other !== own && other.image === own.image);

export function companionSets(
  own: ProtectedVolumeSet,
  all: readonly ProtectedVolumeSet[],
): ProtectedVolumeSet[] {
  const isAlike = (other: ProtectedVolumeSet): boolean =>
    (own.isBackedUp && other.isBackedUp) ||
    (own.settings !== null && sameValue(own.settings, other.settings));
  return all.filter((other) => other.image !== own.image && isAlike(other));
}
