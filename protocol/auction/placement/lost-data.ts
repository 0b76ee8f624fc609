/** Finds the hosts on which the files of a lost volume are of use to its tasks (rule D22). */

import { isBindPath } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { confirmedSiteOf } from '../../membership/verdict/sites.ts';
import { hostName, liveHosts } from '../../membership/verdict/view.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { homesOnOtherHosts, volumeHome } from '../../model/volumes/home.ts';
import { isLostHomeMarker, lostHostName } from '../../model/volumes/lost.ts';
import { servicesUsingVolume, slotVolumes } from '../../model/volumes/of-slot.ts';
import { rowIds } from '../../rows/records/table.ts';
import { volumeNameOfRowId } from '../../rows/records/volume.ts';
import { emptyCandidate } from '../candidates/candidates.ts';
import { canRunGroup } from '../filters/feasible.ts';
import { preferredSite } from './stack-site.ts';
import { shortHostsFor, tasksTiedToVolume, whyCannotRunVolumeTasks } from './volume-users.ts';

/**
 * Lists the live hosts that take tasks, meet the constraints of the volume's services, and have the other
 * data of its tasks.
 */
export function allowedRestoreHosts(state: State, volume: string): HostId[] {
  const users = servicesUsingVolume(state, volume);
  const hasRest = (host: HostId): boolean =>
    users.every((service) =>
      service.slots
        .filter((slot) => slotVolumes(state, service, slot).some(({ name }) => name === volume))
        .every((slot) => homesOnOtherHosts(state, service, slot, host).every(isLostHomeMarker)),
    );
  return liveHosts(state).filter((host) => {
    const candidate = emptyCandidate(state, host);
    const isMet = users.every(({ constraints }) => unmetConstraint(candidate, constraints) === null);
    return isMet && !candidate.drained && !candidate.paused && hasRest(host);
  });
}

/**
 * Lists the allowed hosts that can run all tasks that go with the volume. If none can, lists all allowed
 * hosts: the data is still restored, and the tasks wait.
 */
export function feasibleRestoreHosts(
  state: State,
  volume: string,
  isAble: (host: HostId) => boolean = () => true,
): HostId[] {
  const group = tasksTiedToVolume(state, volume).map(({ service }) => service);
  const allowed = allowedRestoreHosts(state, volume).filter(isAble);
  const feasible = allowed.filter((host) => canRunGroup(state, host, group));
  return feasible.length > 0 ? feasible : allowed;
}

/**
 * Keeps the hosts that have the ports and the capacity for the volume's tasks, and of those the ones that are
 * not short of memory or disk. Neither leaves the volume without a host.
 */
function withRoomFor(state: State, volume: string, hosts: HostId[]): HostId[] {
  if (hosts.length < 2) return hosts;
  const users = tasksTiedToVolume(state, volume);
  const folders = users.flatMap(({ names }) => names).filter(isBindPath);
  const short = shortHostsFor(state, users);
  const fitting = hosts.filter((host) => whyCannotRunVolumeTasks(state, host, users, folders, true) === null);
  const able = fitting.length > 0 ? fitting : hosts;
  const roomy = able.filter((host) => !short.includes(host));
  return roomy.length > 0 ? roomy : able;
}

/**
 * Chooses the host for `volume restore` without `--host`: the one with the former name, or else one with room
 * and the fewest volumes, so that replicas spread. A folder stays on this host, like that of a deploy
 * (rule D6). Null: the volume is not lost, or no host suits.
 */
export function chooseRestoreHost(
  state: State,
  volume: string,
  isAble?: (host: HostId) => boolean,
  isWanted: (host: HostId) => boolean = () => true,
): HostId | null {
  const former = lostHostName(state, volume);
  if (!former) return null;
  const feasible = feasibleRestoreHosts(state, volume, isAble);
  const namesake = feasible.find((host) => hostName(state, host) === former);
  if (namesake && isWanted(namesake)) return namesake;
  const able = withRoomFor(state, volume, feasible).filter(isWanted);
  // The stack will follow this volume, so its own site comes first (rule C61).
  const sites = servicesUsingVolume(state, volume).map((service) => preferredSite(state, service));
  const near = able.filter((host) => sites.includes(confirmedSiteOf(state, host)));
  const hosts = near.length > 0 ? near : able;
  if (isBindPath(volume) && hosts.includes(state.self)) return state.self;
  const homes = rowIds(state.table, 'volume').map((id) => volumeHome(state, volumeNameOfRowId(id)));
  const count = (host: HostId): number => homes.filter((home) => home === host).length;
  return hosts.toSorted((a, b) => count(a) - count(b))[0] ?? null;
}
