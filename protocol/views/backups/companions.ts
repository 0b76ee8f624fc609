/**
 * Finds companions: the volumes of a stack that belong on one host, so that the loss of any other host leaves
 * the stack whole, and their standbys and backups are from one point in time (rules D32, D33).
 */

import { shortHostsFor, tasksTiedToVolume } from '../../auction/placement/volume-users.ts';
import { standbySettingsOf, type VolumeSet, volumeSetOf, volumeSetsOf } from '../../auction/standby/sets.ts';
import { stackWritingSet, writerImageOf } from '../../auction/standby/together.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { stackServices } from '../../model/services/find.ts';
import { isGlobal, isOneOff } from '../../model/services/read.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import {
  anonymousUseOf,
  servicesUsingVolume,
  slotVolumeNames,
  slotVolumes,
} from '../../model/volumes/of-slot.ts';
import { whyNotBackedUp } from './contents.ts';
import { backupPlans } from './plans.ts';

/** Volumes of a stack that share a host anyway. */
export interface StackVolumeSet extends VolumeSet {
  isBackedUp: boolean;
  image: string;
}

/** An anonymous volume has no standby, so it is in no set, unless its tasks have no other data. */
function setWithAnonymous(state: State, volume: string): VolumeSet {
  if (!anonymousUseOf(state, volume)) return volumeSetOf(state, volume);
  const users = tasksTiedToVolume(state, volume);
  const names = [...new Set(users.flatMap((user) => user.names))].sort();
  const named = names.find((name) => !anonymousUseOf(state, name));
  return named ? volumeSetOf(state, named) : { users, volumes: names, fixed: [], settings: null };
}

export function stackVolumeSets(state: State, stack: string): StackVolumeSet[] {
  const plan = backupPlans(state).find((one) => one.kind === 'stack' && one.stack === stack);
  const services = [...state.services.values()].filter(
    (one) => one.stack === stack && !isGlobal(one.spec) && !isOneOff(one),
  );
  const holding = services.flatMap(({ slots }) => slots.filter((slot) => slotVolumeNames(state, slot)[0]));
  if (holding.length < 2) return [];
  const mounted = services.flatMap((service) =>
    service.slots
      .flatMap((slot) => slotVolumes(state, service, slot))
      .filter(({ source }) => whyNotBackedUp(service, source) === null),
  );
  const saved = plan ? mounted.filter(({ source }) => !plan.settings.exclude?.includes(source)) : [];
  const sets = new Map<string, StackVolumeSet>();
  for (const set of volumeSetsOf(state, mounted.map(({ name }) => name).sort(), setWithAnonymous)) {
    const isBackedUp = saved.some(({ name }) => volumesInSet(set).includes(name));
    if (stackWritingSet(state, set) === stack)
      sets.set(volumesInSet(set).join(), { ...set, isBackedUp, image: writerImageOf(state, set) });
  }
  return [...sets.values()];
}

/** Lists the sets of named volumes that have a standby or a backup. */
export function protectedVolumeSets(state: State, stack: string): StackVolumeSet[] {
  const isProtected =
    backupPlans(state).some((plan) => plan.stack === stack) ||
    stackServices(state, stack).some(({ spec }) => standbySettingsOf(spec).size > 0);
  const sets = isProtected ? stackVolumeSets(state, stack) : [];
  return sets.filter(
    (set) => set.settings || (set.isBackedUp && !anonymousUseOf(state, volumesInSet(set)[0]!)),
  );
}

export const volumesInSet = ({ volumes, fixed }: VolumeSet): string[] => [...volumes, ...fixed];

export const homeOfSet = (state: State, set: VolumeSet): HostId | undefined =>
  volumesInSet(set).flatMap((name) => volumeHome(state, name) ?? [])[0];

/**
 * Returns the other sets with the same image. They are replicas or members of a quorum, which are meant to be
 * apart.
 */
export const sameImageSets = (own: StackVolumeSet, all: readonly StackVolumeSet[]): StackVolumeSet[] =>
  all.filter((other) => other !== own && other.image === own.image);

/** Returns the sets that could be copied at one point in time with this one. */
export function companionSets(own: StackVolumeSet, all: readonly StackVolumeSet[]): StackVolumeSet[] {
  const isAlike = (other: StackVolumeSet): boolean =>
    (own.isBackedUp && other.isBackedUp) ||
    (own.settings !== null && sameValue(own.settings, other.settings));
  return all.filter((other) => other.image !== own.image && isAlike(other));
}

/**
 * Rates the hosts for a volume that has to change its host: by the other data of its stack there, below 0 if
 * that has the same image, and lowest if the host is short of room. `homeOf` tells where the other volumes
 * are, or will be.
 */
export function rateByCompanions(
  state: State,
  volume: string,
  homeOf = (name: string): HostId | null => volumeHome(state, name),
): (host: HostId) => number {
  const stacks = new Set(servicesUsingVolume(state, volume).flatMap(({ stack }) => stack ?? []));
  const sets = [...stacks].flatMap((stack) => stackVolumeSets(state, stack));
  const own = sets.find(({ users }) => users.some(({ names }) => names.includes(volume)));
  const short = shortHostsFor(state, own?.users ?? tasksTiedToVolume(state, volume));
  return (host) => {
    if (short.includes(host)) return -2;
    if (!own) return 0;
    const there = sets.filter(
      (set) => set !== own && volumesInSet(set).some((name) => homeOf(name) === host),
    );
    return there.some(({ image }) => image === own.image) ? -1 : there.length;
  };
}
