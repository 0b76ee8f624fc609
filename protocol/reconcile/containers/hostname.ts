/** Gives a task that writes a volume the same hostname in all its containers (rule D24). */

import type { AnonymousVolume, ObservedContainer } from '../../base/engine.ts';
import { hash32 } from '../../base/random.ts';
import { type Slot, slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { containerOptions } from '../../model/services/options/index.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import { isDockerSocket, rawMountsOf } from '../../model/services/options/mesh-socket.ts';
import { isGlobal, isOneOff, type Service, shortName } from '../../model/services/read.ts';
import { volumeHostnames, writeVolumeHostnames } from '../../model/volumes/hostnames.ts';
import { servicesUsingVolume, writtenVolumesOf } from '../../model/volumes/of-slot.ts';

/**
 * True if shoal must not choose the hostname. That includes programs with Docker's socket, which find their
 * own container by it.
 */
function hasOwnWay(service: Service): boolean {
  const { Hostname, HostConfig = {} } = containerOptions(service.spec);
  return (
    isOneOff(service) ||
    Boolean(Hostname || HostConfig['UTSMode']) ||
    /^(host|container:)/.test(String(HostConfig['NetworkMode'])) ||
    containerJoins(service.spec).some(({ part }) => part === 'network') ||
    rawMountsOf(service.spec).some(isDockerSocket)
  );
}

function namedVolumes(
  state: State,
  service: Service,
  slot: Slot,
  anonymous: readonly AnonymousVolume[],
): string[] {
  const all = [
    ...writtenVolumesOf(state, service, slot),
    ...anonymous.flatMap(({ volume, isKept }) => (isKept ? volume : [])),
  ];
  return all.length === 0 || hasOwnWay(service) ? [] : all;
}

const taskOf = (state: State, service: Service, slot: Slot): string =>
  `${shortName(service)}.${isGlobal(service.spec) ? hostName(state, state.self) : slotIndex(slot)}`;

/**
 * Returns the hostname recorded with the task's volumes. A volume's only task also gets its only recorded
 * name, since the service may have been renamed.
 */
function recorded(
  state: State,
  service: Service,
  slot: Slot,
  volumes: readonly string[],
): string | undefined {
  const task = taskOf(state, service, slot);
  const isAlone = (volume: string): boolean =>
    !isGlobal(service.spec) &&
    servicesUsingVolume(state, volume).every((user) => user.id === service.id || isOneOff(user)) &&
    !service.slots.some(
      (other) => other !== slot && writtenVolumesOf(state, service, other).includes(volume),
    );
  const all = volumes.map((volume) => ({ volume, names: volumeHostnames(state, volume) }));
  const own = all.flatMap(({ names }) => names).find(([one]) => one === task);
  return (own ?? all.find(({ volume, names }) => names.length === 1 && isAlone(volume))?.names[0])?.[1];
}

/**
 * Returns the recorded hostname, or else a new one that looks like Docker's. A new one is derived from the
 * volume's name, so that a tar of its files fits in a new mesh too.
 */
export function hostnameFor(
  state: State,
  service: Service,
  slot: Slot,
  anonymous: readonly AnonymousVolume[],
): string | undefined {
  const volumes = namedVolumes(state, service, slot, anonymous);
  if (volumes.length === 0) return undefined;
  const digits = (salt: number): string =>
    hash32(`${salt} ${volumes.toSorted()[0]} ${taskOf(state, service, slot)}`)
      .toString(16)
      .padStart(8, '0');
  return recorded(state, service, slot, volumes) ?? (digits(0) + digits(1)).slice(0, 12);
}

/**
 * Records the name of a container with its volumes. One that Docker has chosen, as for an older agent,
 * replaces the recorded one.
 */
export function storeVolumeHostname(
  state: State,
  service: Service,
  slot: Slot,
  container: ObservedContainer,
): void {
  const { id, hostname, unnamed = [] } = container;
  if (hostname === undefined) return;
  const task = taskOf(state, service, slot);
  const isDockers = container.state === 'running' && id.startsWith(hostname);
  for (const volume of namedVolumes(state, service, slot, unnamed))
    if (isDockers || !volumeHostnames(state, volume).some(([one]) => one === task))
      writeVolumeHostnames(state, volume, [[task, hostname]]);
}
