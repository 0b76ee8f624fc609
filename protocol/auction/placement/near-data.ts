/**
 * Starts a task that may be a store beside the data of its stack (rule D32). Only the engine knows whether an
 * image declares a volume, and not before it has pulled that image, so this goes by the service's role.
 */

import { withoutDigest } from '../../base/formats/image-name.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostsToUpgrade } from '../../membership/verdict/level.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import { specImage } from '../../model/services/image.ts';
import { hasAnonymousVolumes } from '../../model/services/options/mounts.ts';
import { isGlobal, isOneOff, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { anonymousVolumesOf, mayHoldData } from '../../model/volumes/anonymous.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { hasVolumes, slotVolumeNames } from '../../model/volumes/of-slot.ts';
import { bestStandby } from '../../model/volumes/standbys.ts';
import type { Candidate } from '../filters/filter.ts';
import { isAnyJob } from '../jobs/former-runs.ts';
import { stackMates } from '../start-order/dependency-down.ts';

const imageOf = ({ spec }: Service): string => withoutDigest(specImage(spec));

/** Data on a lost host is most likely to come back where its standby is. */
function expectedHome(state: State, volume: string): HostId[] {
  const home = volumeHome(state, volume);
  const host = home !== null && isLostHost(state, home) ? bestStandby(state, volume)?.host : home;
  return host ? [host] : [];
}

const isBackend = ({ dependsOn, spec }: Service): boolean =>
  dependsOn.length === 0 && routesOf(spec).length === 0;

const declaresAnonymous = ({ spec }: Service): boolean => hasAnonymousVolumes(spec.TaskTemplate);

/**
 * Lists the host of each volume of the stack, if the task is the only one of its image, and either has an
 * anonymous volume, or needs no other service and has no domain. In a stack without data, the tasks with an
 * anonymous volume in the file join each other. `hosts` also have the tasks that the present plan has placed.
 */
export function dataHostsToJoin(
  state: State,
  service: Service,
  slot: Slot,
  hosts: readonly Candidate[],
): HostId[] {
  if (service.stack === null || service.slots.length !== 1 || hasVolumes(service)) return [];
  if (
    !isBackend(service) &&
    !declaresAnonymous(service) &&
    !anonymousVolumesOf(state, slot).some(mayHoldData)
  )
    return [];
  const others = stackMates(state, service).filter(({ id, spec }) => id !== service.id && !isGlobal(spec));
  const volumes = others.flatMap(({ slots }) => slots.flatMap((one) => slotVolumeNames(state, one)));
  if (volumes.length === 0 && !declaresAnonymous(service)) return [];
  // Hosts of 0.8 would expect another winner.
  if (isOneOff(service) || isAnyJob(state, service) || hostsToUpgrade(state).length > 0) return [];
  if (others.some((one) => imageOf(one) === imageOf(service) && !isAnyJob(state, one))) return [];
  if (volumes.length > 0) return [...new Set(volumes)].flatMap((volume) => expectedHome(state, volume));
  return others
    .filter((one) => one.slots.length === 1 && declaresAnonymous(one) && !isAnyJob(state, one))
    .flatMap((one) => hosts.flatMap(({ host, slots }) => (slots.has(one.slots[0]!) ? host : [])));
}
