/** Finds the hosts on which the files of a lost volume are of use to its tasks (rule D22). */

import { isFolder } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { confirmedSiteOf } from '../../membership/verdict/sites.ts';
import { hostName, liveHosts } from '../../membership/verdict/view.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { homeOf, homesElsewhere } from '../../model/volumes/home.ts';
import { isLostHome, lostOn } from '../../model/volumes/lost.ts';
import { usersOf, volumesOf } from '../../model/volumes/of-slot.ts';
import { idsOf } from '../../rows/records/table.ts';
import { volumeOfId } from '../../rows/records/volume.ts';
import { bareCandidate } from '../candidates/candidates.ts';
import { canRun } from '../filters/feasible.ts';
import { preferredSite } from './stack-site.ts';
import { usersWith } from './volume-users.ts';

/** Lists the live hosts that take tasks, meet the constraints of the volume's services, and have the other data of its tasks. */
export function allowedHosts(state: State, volume: string): HostId[] {
  const users = usersOf(state, volume);
  const hasRest = (host: HostId): boolean =>
    users.every((service) =>
      service.slots
        .filter((slot) => volumesOf(state, service, slot).some(({ name }) => name === volume))
        .every((slot) => homesElsewhere(state, service, slot, host).every(isLostHome)),
    );
  return liveHosts(state).filter((host) => {
    const candidate = bareCandidate(state, host);
    const isMet = users.every(({ constraints }) => unmetConstraint(candidate, constraints) === null);
    return isMet && !candidate.drained && !candidate.paused && hasRest(host);
  });
}

/** Lists the allowed hosts that can run all tasks that go with the volume. If none can, lists all allowed hosts: the data is still restored, and the tasks wait. */
export function hostsFor(
  state: State,
  volume: string,
  isAble: (host: HostId) => boolean = () => true,
): HostId[] {
  const group = usersWith(state, volume).map(({ service }) => service);
  const allowed = allowedHosts(state, volume).filter(isAble);
  const feasible = allowed.filter((host) => canRun(state, host, group));
  return feasible.length > 0 ? feasible : allowed;
}

/**
 * Chooses the host for `volume restore` without `--host`: the one with the former name, or else the one with the fewest volumes, so that
 * replicas spread. A folder stays on this host, like that of a deploy (rule D6). Null: the volume is not lost, or no host suits.
 */
export function hostForLost(
  state: State,
  volume: string,
  isAble?: (host: HostId) => boolean,
  isWanted: (host: HostId) => boolean = () => true,
): HostId | null {
  const former = lostOn(state, volume);
  if (!former) return null;
  const able = hostsFor(state, volume, isAble).filter(isWanted);
  const namesake = able.find((host) => hostName(state, host) === former);
  if (namesake) return namesake;
  // The stack will follow this volume, so its own site comes first (rule C61).
  const sites = usersOf(state, volume).map((service) => preferredSite(state, service));
  const near = able.filter((host) => sites.includes(confirmedSiteOf(state, host)));
  const hosts = near.length > 0 ? near : able;
  if (isFolder(volume) && hosts.includes(state.self)) return state.self;
  const homes = idsOf(state.table, 'volume').map((id) => homeOf(state, volumeOfId(id)));
  const count = (host: HostId): number => homes.filter((home) => home === host).length;
  return hosts.toSorted((a, b) => count(a) - count(b))[0] ?? null;
}
