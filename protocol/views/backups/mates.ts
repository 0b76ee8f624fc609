/** Finds companions: the volumes of a stack that belong on one host, so that their standbys and backups are from one point in time (rules D32, D33). */

import { askedBy, setsOf, type VolumeSet } from '../../auction/standby/sets.ts';
import { imageOf, owningStack } from '../../auction/standby/together.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { isGlobal, isOneOff } from '../../model/services/read.ts';
import { homeOf } from '../../model/volumes/home.ts';
import { volumesOf } from '../../model/volumes/of-slot.ts';
import { whyLeftOut } from './contents.ts';
import { backupPlans } from './plans.ts';

/** Volumes that share a host anyway, and that have a standby or a backup. */
export interface Protected extends VolumeSet {
  isBackedUp: boolean;
  image: string;
}

export function protectedSets(state: State, stack: string): Protected[] {
  const plan = backupPlans(state).find((one) => one.kind === 'stack' && one.stack === stack);
  const services = [...state.services.values()].filter(
    (one) => one.stack === stack && !isGlobal(one.spec) && !isOneOff(one),
  );
  if (!plan && services.every(({ spec }) => askedBy(spec).size === 0)) return [];
  const mounted = services.flatMap((service) =>
    service.slots
      .flatMap((slot) => volumesOf(state, service, slot))
      .filter(({ source }) => whyLeftOut(service, source) === null),
  );
  const saved = plan ? mounted.filter(({ source }) => !plan.settings.exclude?.includes(source)) : [];
  const sets = new Map<string, Protected>();
  for (const set of setsOf(state, mounted.map(({ name }) => name).sort())) {
    const isBackedUp = saved.some(({ name }) => namesIn(set).includes(name));
    if ((isBackedUp || set.settings) && owningStack(state, set) === stack)
      sets.set(namesIn(set).join(), { ...set, isBackedUp, image: imageOf(state, set) });
  }
  return [...sets.values()];
}

export const namesIn = ({ volumes, fixed }: VolumeSet): string[] => [...volumes, ...fixed];

export const hostOfSet = (state: State, set: VolumeSet): HostId | undefined =>
  namesIn(set).flatMap((name) => homeOf(state, name) ?? [])[0];

/** Returns the other sets with the same image. They are replicas or members of a quorum, which are meant to be apart. */
export const twinsOf = (own: Protected, all: readonly Protected[]): Protected[] =>
  all.filter((other) => other !== own && other.image === own.image);

export function matesOf(own: Protected, all: readonly Protected[]): Protected[] {
  const isAlike = (other: Protected): boolean =>
    (own.isBackedUp && other.isBackedUp) ||
    (own.settings !== null && sameValue(own.settings, other.settings));
  return all.filter((other) => other.image !== own.image && isAlike(other));
}
