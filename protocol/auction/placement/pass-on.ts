/**
 * Hands volumes on a file server to another host when this host is their home and cannot run their task. Only
 * the host that wrote last knows that the writing has stopped (rule D7).
 */

import { type Slot, slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { confirmedSiteOf } from '../../membership/verdict/sites.ts';
import type { Service } from '../../model/services/read.ts';
import { beginCommandWrites } from '../../model/services/write.ts';
import { copyHostsOf, volumeHome, writeHome } from '../../model/volumes/home.ts';
import { remoteVolumesOf, servicesUsingVolume } from '../../model/volumes/of-slot.ts';
import { candidatesOf, placementRequest, whyDataElsewhere } from '../candidates/candidates.ts';
import type { Candidate } from '../filters/filter.ts';
import { filterRefusal } from '../filters/index.ts';
import { bestCandidate } from './rank.ts';

/**
 * Returns true if this host may hand over volumes of the service, once its last container that mounts them
 * has ended.
 */
export const hasVolumesToHandOver = (state: State, service: Service): boolean =>
  state.identity.role === 'operator' && volumesHere(state, service).length > 0;

/**
 * Returns the service's volumes on a file server whose home is this host. Leaves out volumes made before the
 * service named a file server, since their data is on a local disk.
 */
const volumesHere = (state: State, service: Service): string[] =>
  remoteVolumesOf(service).filter(
    (name) => volumeHome(state, name) === state.self && copyHostsOf(state, name).length === 0,
  );

export function handOverRemoteVolumes(
  state: State,
  service: Service,
  slot: Slot,
  hostsIn: (state: State) => Candidate[] = candidatesOf,
): void {
  if (!hasVolumesToHandOver(state, service)) return;
  const volumes = volumesHere(state, service);
  const item = placementRequest(state, service, slot);
  const candidates = hostsIn(state).map((candidate) => ({
    ...candidate,
    dataElsewhere: () => whyDataElsewhere(state, candidate.host, slot, volumes),
  }));
  const able = candidates.filter((candidate) => filterRefusal(candidate, item) === null);
  const isAble = able.some(({ host }) => host === state.self) || startsSoon(state, slot);
  if (isAble || volumes.some((name) => mayBeWritten(state, name))) return;
  const near = able.filter(({ site }) => site === confirmedSiteOf(state, state.self));
  const best = bestCandidate(near.length > 0 ? near : able, item, candidates);
  if (!best) return;
  beginCommandWrites(state);
  for (const name of volumes) writeHome(state, name, best.host, true);
}

/**
 * After failures this host first tries again itself. Otherwise hosts would pass a volume around that none of
 * them can mount.
 */
const startsSoon = ({ local, now }: State, slot: Slot): boolean =>
  [...local.failures.values()].some(
    (failed) => failed.slot === slot && failed.retryAt > now && failed.retryAt - now < SOON_MS,
  );
const SOON_MS = 10_000;

/**
 * Returns true if a container of this host may still mount the volume. The mounts of a removed service's
 * container are unknown, so it counts too.
 */
function mayBeWritten(state: State, volume: string): boolean {
  const users = new Set(servicesUsingVolume(state, volume).map(({ id }) => id));
  const mayHave = (slot: Slot): boolean =>
    users.has(slotService(slot)) || !state.services.has(slotService(slot));
  return (
    [...state.local.containers.values()].some(
      ({ state: is, claim }) => is !== 'exited' && mayHave(splitClaimId(claim).slot),
    ) || [...state.local.work.values()].some(({ phase, slot }) => phase === 'starting' && mayHave(slot))
  );
}
