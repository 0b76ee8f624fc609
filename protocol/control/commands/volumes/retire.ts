/**
 * Says where the volumes that no task uses can go when their host is retired, and which data stays on it
 * (rule D14).
 */

import { candidatesOf } from '../../../auction/candidates/candidates.ts';
import { canRunGroup } from '../../../auction/filters/feasible.ts';
import type { HostId } from '../../../base/identity.ts';
import { slotOf } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { saveBeforeDeleteAdvice } from '../../../base/words/volume-info.ts';
import { confirmedSiteOf } from '../../../membership/verdict/sites.ts';
import { hostArgument, hostName, presentHosts } from '../../../membership/verdict/view.ts';
import type { Service } from '../../../model/services/read.ts';
import { volumesHomedAt } from '../../../model/volumes/advice.ts';
import { mayCopyHaveDiverged, volumeHome } from '../../../model/volumes/home.ts';
import { isOnEachHost, knownVolumeNames } from '../../../model/volumes/known.ts';
import {
  anonymousUseOf,
  isRemoteVolume,
  isVolumeOfSource,
  isVolumeUsedBy,
  otherReplicaVolumes,
  servicesUsingVolume,
  slotVolumes,
  volumeSources,
} from '../../../model/volumes/of-slot.ts';

/**
 * Lists the host's volumes that belong to a service but that no task uses, because the service was scaled
 * down.
 */
export const scaledDownVolumesAt = (state: State, host: HostId): string[] =>
  volumesHomedAt(state, host).filter((volume) => {
    const users = servicesUsingVolume(state, volume);
    const isUsed = users.some((service) => isVolumeUsedBy(state, service, volume));
    return users.length > 0 && !isUsed && anonymousUseOf(state, volume)?.holds !== 'nothing';
  });

/** Lists the volumes that the task with this volume will mount, once the service is scaled up. */
function mountedWith(state: State, service: Service, volume: string): string[] {
  const numbers = [...(volume.match(/\d+/g) ?? []), '1'];
  const replicas = numbers.map((number) =>
    slotVolumes(state, service, slotOf(service.id, number)).map(({ name }) => name),
  );
  return replicas.findLast((names) => names.includes(volume)) ?? [];
}

/** Returns a host on which the services of an idle volume could run with all their data, or undefined. */
export function hostForIdleVolume(state: State, volume: string, from: HostId): HostId | undefined {
  const volumes = new Set([volume]);
  // The loop also visits volumes that are added meanwhile.
  for (const name of volumes)
    for (const service of servicesUsingVolume(state, name))
      for (const other of mountedWith(state, service, name)) volumes.add(other);
  const users = [...new Set([...volumes].flatMap((name) => servicesUsingVolume(state, name)))];
  const homes = [...volumes].flatMap((name) => volumeHome(state, name) ?? []).filter((home) => home !== from);
  const able = candidatesOf(state)
    .filter(({ host, drained, paused }) => host !== from && !drained && !paused)
    .filter(({ host }) => homes.every((home) => home === host) && canRunGroup(state, host, users));
  // The whole stack would follow its data to another site (rule C61).
  const near = able.filter(({ site }) => site === confirmedSiteOf(state, from));
  const hosts = (near.length > 0 ? near : able).map(({ host }) => host);
  const sources = users
    .flatMap(({ spec }) => volumeSources(spec))
    .filter((source) => isVolumeOfSource(source, volume));
  const ofReplicas = sources.flatMap((source) => [source, ...otherReplicaVolumes(state, source)]);
  return hosts.find((host) => !ofReplicas.some((name) => volumeHome(state, name) === host)) ?? hosts[0];
}

/**
 * Names the data that would go with this host, one line for each volume. The last host keeps its data anyway.
 */
export function describeDataLeftBehind(state: State, host: HostId): string[] {
  if (presentHosts(state).every((one) => one === host)) return [];
  const inUse = volumesHomedAt(state, host).flatMap((volume) => {
    const anonymous = anonymousUseOf(state, volume);
    if (anonymous?.holds === 'nothing') return [];
    const move = anonymous?.isFormer
      ? ''
      : `move it with \`${shoalCommand('volume', 'move', volume, '--to', 'HOST')}\`, or `;
    const what = anonymous ? `${anonymous.path} of ${anonymous.task}` : volume;
    return `the data of ${what} stays on ${hostName(state, host)}: ${move}save it with \`${shoalCommand('volume', 'backup', volume)} > FILE\``;
  });
  const unused = knownVolumeNames(state)
    .filter((volume) => mayCopyHaveDiverged(state, volume, host))
    .filter((volume) => !isRemoteVolume(state, volume) && !isOnEachHost(state, volume))
    .map(
      (volume) => `the unused copy of ${volume} ${saveBeforeDeleteAdvice(volume, hostArgument(state, host))}`,
    );
  return [...inUse, ...unused];
}
