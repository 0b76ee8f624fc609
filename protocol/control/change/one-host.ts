/** Lets the volumes of a stack begin on one host (rule D32). */

import { shortHostsFor, whyCannotRunVolumeTasks } from '../../auction/placement/volume-users.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { specImage } from '../../model/services/image.ts';
import type { VolumeFindings } from '../../model/volumes/search.ts';
import {
  homeOfSet,
  type StackVolumeSet,
  sameImageSets,
  volumesInSet,
} from '../../views/backups/companions.ts';

/** For each image name, the hosts that cannot get that image. */
export type HostsLackingImage = Record<string, HostId[]>;

/**
 * A task that cannot get its image gives up the host of its new volume, which would separate that volume from
 * its companions.
 */
const hasImages = (host: HostId, { users }: StackVolumeSet, lacking: HostsLackingImage): boolean =>
  !Object.entries(lacking).some(
    ([image, hosts]) =>
      hosts.includes(host) && users.some(({ service }) => specImage(service.spec) === image),
  );

/**
 * Chooses the host in `ranked` (best first) that best keeps the slot's volumes with their companions. Returns
 * undefined if they have none.
 */
export function hostForCompanionVolumes(
  state: State,
  slot: Slot,
  ranked: readonly HostId[],
  sets: readonly StackVolumeSet[],
  found: VolumeFindings['found'],
  lacking: HostsLackingImage,
): HostId | undefined {
  const own = sets.find(({ users }) => users.some((user) => user.slot === slot));
  const mates = sets.filter(({ image }) => image !== own?.image);
  if (!own || mates.length === 0) return undefined;
  const ofTwins = sameImageSets(own, sets).flatMap((twin) => homeOfSet(state, twin) ?? []);
  if (ofTwins.length > 0) return ranked.find((host) => !ofTwins.includes(host));
  const short = shortHostsFor(state, own.users);
  const able = ranked.filter(
    (host) =>
      !short.includes(host) &&
      hasImages(host, own, lacking) &&
      whyCannotRunVolumeTasks(state, host, own.users) === null,
  );
  const counts = able.map((host) => matesOn(state, host, own, mates, found, lacking));
  return able[counts.indexOf(Math.max(...counts))];
}

/**
 * Counts the companion sets that are on this host, or could be placed there. Those already there weigh more,
 * since they never move.
 */
function matesOn(
  state: State,
  host: HostId,
  own: StackVolumeSet,
  mates: readonly StackVolumeSet[],
  found: VolumeFindings['found'],
  lacking: HostsLackingImage,
): number {
  let { users } = own;
  let count = 0;
  for (const alike of Map.groupBy(mates, ({ image }) => image).values()) {
    const free = alike.find((mate) => boundTo(state, mate, found) === undefined);
    if (alike.some((mate) => boundTo(state, mate, found) === host)) count += mates.length;
    else if (
      free &&
      hasImages(host, free, lacking) &&
      whyCannotRunVolumeTasks(state, host, [...users, ...free.users]) === null
    ) {
      users = [...users, ...free.users];
      count += 1;
    }
  }
  return count;
}

/** Returns the host that has the data, or that is about to get it because of a bind mount. */
function boundTo(state: State, set: StackVolumeSet, found: VolumeFindings['found']): HostId | undefined {
  const home = homeOfSet(state, set);
  if (home !== undefined) return home;
  const holders = volumesInSet(set).flatMap((name) => found[name] ?? []);
  const prefersSelf = set.fixed.some(isBindPath) && (holders.length === 0 || holders.includes(state.self));
  return prefersSelf && whyCannotRunVolumeTasks(state, state.self, set.users) === null
    ? state.self
    : holders[0];
}
