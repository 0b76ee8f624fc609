/**
 * Chooses where each volume of a clone gets its data, and on which host. No volume starts empty unless
 * somebody has said so (rule Q4).
 */

import { emptyCandidate } from '../../auction/candidates/candidates.ts';
import { canRunGroup } from '../../auction/filters/feasible.ts';
import { standbyInfoOf } from '../../auction/standby/info.ts';
import type { CloneDataSource } from '../../base/contract/clones.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shellQuote } from '../../base/text/shell-word.ts';
import { hostName, hostState, liveHosts } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { colocatedServices } from '../../model/services/groups.ts';
import { CLONES_FEATURE } from '../../model/services/options/clone.ts';
import { volumeExists, volumeHome } from '../../model/volumes/home.ts';
import { lostHostName } from '../../model/volumes/lost.ts';
import { bestStandby } from '../../model/volumes/standbys.ts';
import { backupContents } from '../backups/contents.ts';
import { backupPlans, stackPlansInMeshRepo } from '../backups/plans.ts';
import type { CloneStorage } from './stores.ts';

export interface CloneCopy {
  volume: string;
  as: string;
  isShared: boolean;
  from: CloneDataSource;
  host: HostId;
}

/** Returns why a host can run no task of a clone, as the rest of a sentence about it. */
export function whyUnfitForClone(state: State, host: HostId): string | null {
  if (!liveHosts(state).includes(host)) return `is ${hostState(state, host)}`;
  const { meets, drained, paused } = emptyCandidate(state, host);
  if (!meets.includes(CLONES_FEATURE)) return 'cannot isolate a clone, since it has no overlay network';
  return drained || paused ? 'accepts no new tasks' : null;
}

/** Volumes that were on one host stay together, also if that host is gone. */
function hostForBackup(
  state: State,
  stores: readonly CloneStorage[],
  home: HostId | null,
): HostId | undefined {
  const stacks = stores.flatMap(({ users }) => users.map(({ stack }) => stack));
  const isOfMesh = stackPlansInMeshRepo(state).some(({ stack }) => stacks.includes(stack));
  // No worker may open the mesh's repository (rule U13).
  const isFit = (host: HostId): boolean =>
    whyUnfitForClone(state, host) === null && (!isOfMesh || isOperator(state, host));
  const users = stores
    .filter(({ volumes }) => volumes.some(({ name }) => volumeHome(state, name) === home))
    .flatMap((store) => store.users);
  const group = users.flatMap((one) => [one, ...colocatedServices(state, one.slots[0] ?? '')]);
  const constraints = users.flatMap((one) => one.constraints);
  const hosts = [...(home === null ? [] : [home]), ...liveHosts(state)].filter(isFit);
  const isAllowed = (host: HostId): boolean =>
    host === home || unmetConstraint(emptyCandidate(state, host), constraints) === null;
  return hosts.find((host) => canRunGroup(state, host, group)) ?? hosts.find(isAllowed);
}

type Place = Pick<CloneCopy, 'from' | 'host'>;

const NO_SOURCE = 'it has no backup and no standby';

function placeOn(state: State, from: CloneDataSource, host: HostId): Place | string {
  const why = whyUnfitForClone(state, host);
  return why === null ? { from, host } : `its ${from} copy is on ${hostName(state, host)}, which ${why}`;
}

function livePlace(state: State, volume: string): Place | string {
  const home = volumeHome(state, volume);
  return home === null || lostHostName(state, volume) !== null ? 'it is lost' : placeOn(state, 'live', home);
}

/** Returns a function that finds the backup or standby of a volume, or says why there is none. */
function savedPlaces(state: State, stores: readonly CloneStorage[], preferred: CloneDataSource | undefined) {
  const saved = new Set(
    backupPlans(state).flatMap((plan) => backupContents(state, plan).volumes.map(({ name }) => name)),
  );
  const used = new Set(stores.flatMap(({ volumes }) => volumes.map(({ name }) => name)));
  return (volume: string): Place | string => {
    // The volumes of tasks that live together must come from one source, or they would be on different hosts.
    const standby = standbyInfoOf(state, volume);
    const group = standby?.volumes.includes(volume)
      ? standby.volumes.filter((name) => used.has(name))
      : [volume];
    const standbyHost = standby && bestStandby(state, group.toSorted()[0] ?? volume);
    if (standbyHost && (preferred === 'standby' || !group.every((name) => saved.has(name))))
      return placeOn(state, 'standby', standbyHost.host);
    if (standby && (preferred === 'standby' || !saved.has(volume)))
      return 'no live host has a complete standby of it';
    if (!saved.has(volume)) return NO_SOURCE;
    const host = hostForBackup(state, stores, volumeHome(state, volume));
    return host === undefined ? 'no host is eligible for its services' : { from: 'backup', host };
  };
}

/** The backup of another stack may exclude the same volume, which says nothing about this one. */
const isExcluded = (state: State, { source, users }: CloneStorage): boolean =>
  backupPlans(state).some(
    ({ stack, settings }) => settings.exclude?.includes(source) && users.some((one) => one.stack === stack),
  );

/**
 * Returns an error message if a volume cannot get its data. `from` is absent for a drill without a
 * preference.
 */
export function planCloneCopies(
  state: State,
  stores: readonly CloneStorage[],
  from: CloneDataSource | undefined,
  isEmpty: (store: CloneStorage) => boolean,
): { copies: CloneCopy[]; notes: string[] } | string {
  const placeOf =
    from === 'live' ? (name: string) => livePlace(state, name) : savedPlaces(state, stores, from);
  const copies: CloneCopy[] = [];
  const notes = stores.filter(isEmpty).map(({ source }) => `${source} starts empty`);
  for (const store of stores.filter((one) => !isEmpty(one))) {
    const { source, isShared, volumes, obstacle } = store;
    for (const { name: volume, as } of volumes) {
      if (!obstacle && !volumeExists(state, volume) && lostHostName(state, volume) === null) {
        notes.push(`${volume} starts empty, since it has no data yet`);
        continue;
      }
      const place = obstacle ?? placeOf(volume);
      // An excluded volume may have a standby or a backup of its own. If that is unusable, the drill must
      // fail.
      const isUnsaved = from !== 'live' && (place === obstacle || place === NO_SOURCE);
      if (typeof place !== 'string') copies.push({ volume, as, isShared, ...place });
      else if (isUnsaved && isExcluded(state, store))
        notes.push(`${source} starts empty, since backups exclude it`);
      else
        return `${source} cannot be copied: ${place}. To start without its data, add --empty ${shellQuote(source)}`;
    }
  }
  return { copies, notes: [...new Set(notes)] };
}
