/**
 * Tells from the simulated machines which tasks wait, and which hosts suit them. It imports nothing from
 * `auction/`, since a wrong refusal would then excuse itself. An agent's state only tells what operators have
 * asked for, and which copy of a volume counts.
 */
import { CREATE_OPTIONS_LABEL } from '../../protocol/base/formats/labels.ts';
import { type Slot, slotOf, slotService, splitClaimId } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { labelsOf } from '../../protocol/membership/verdict/view.ts';
import { colocationLeader } from '../../protocol/model/services/groups.ts';
import {
  hasJobMode,
  hostPortsOf,
  isGlobal,
  isStopped,
  reservationsOf,
  type Service,
} from '../../protocol/model/services/read.ts';
import { volumeExists, volumeHome } from '../../protocol/model/volumes/home.ts';
import { slotVolumes } from '../../protocol/model/volumes/of-slot.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh } from '../mesh/mesh.ts';
import { isHalfBroken, isNear, runningOn, serving } from './truth.ts';

export interface Task {
  service: Service;
  slot: Slot;
}

export const slotsOn = (host: Host): Slot[] => runningOn(host).map(({ claim }) => splitClaimId(claim).slot);

/** Lists the tasks that should always run. Jobs have checks of their own. */
export function wantedTasks(mesh: Mesh, state: State): Task[] {
  const services = [...state.services.values()].filter((one) => !isStopped(one) && !hasJobMode(one.spec));
  return services.flatMap((service) => {
    const slots = isGlobal(service.spec)
      ? alive(mesh).map(({ id }) => slotOf(service.id, id))
      : service.slots;
    return slots.map((slot) => ({ service, slot }));
  });
}

/** Lists the wanted tasks that have no running container of any version beside the leader of their group. */
export function waitingTasks(mesh: Mesh, state: State): Task[] {
  const hosts = mesh.hosts.filter((host) => isNear(mesh, host)).map((host) => new Set(slotsOn(host)));
  return wantedTasks(mesh, state).filter(
    ({ slot }) => !hosts.some((running) => running.has(slot) && running.has(colocationLeader(state, slot))),
  );
}

export function areDependenciesMet(mesh: Mesh, state: State, { service }: Task): boolean {
  const containers = alive(mesh).flatMap(serving);
  const served = new Set(containers.map(({ claim }) => splitClaimId(claim).slot));
  return service.dependsOn.every((dependency) => {
    const other = [...state.services.values()].find(({ name }) => name === dependency.service);
    return other?.slots.every((slot) => served.has(slot));
  });
}

export function suits(state: State, host: Host, { service, slot }: Task): boolean {
  const { ContainerSpec, Placement, Resources } = service.spec.TaskTemplate;
  if (isGlobal(service.spec) && slot !== slotOf(service.id, host.id)) return false;
  if ((Resources?.Limits?.NanoCPUs ?? 0) > host.engine.info.nanoCpus) return false;
  const created = JSON.parse(ContainerSpec.Labels?.[CREATE_OPTIONS_LABEL] ?? '{}');
  const devices: { PathOnHost: string }[] = created.HostConfig?.Devices ?? [];
  const mounts = (ContainerSpec.Mounts ?? []) as { Source?: string }[];
  const paths = [...devices.map(({ PathOnHost }) => PathOnHost), ...mounts.map(({ Source }) => Source)];
  if (paths.some((path) => host.engine.lacks.has(`path:${path}`))) return false;
  return (Placement?.Constraints ?? []).every((constraint) => meets(state, host, constraint));
}

function meets(state: State, host: Host, constraint: string): boolean {
  const match = /^node\.(?:hostname|labels\.(\S+?)) *([=!]=) *(.+)$/.exec(constraint);
  if (!match) throw new Error(`sim/checks/suitable.ts cannot read the constraint ${constraint}: extend it`);
  const [, label, operator, wanted] = match;
  const value = label === undefined ? host.name : labelsOf(state, host.id)[label];
  return (value === wanted) === (operator === '==');
}

const isSurplusOf = ({ id, slots }: Service, slot: Slot): boolean =>
  slotService(slot) === id && !slots.includes(slot);

/**
 * True if the host's other containers leave the memory and the ports that the group reserves. Its own surplus
 * replicas have to make way (rule C85).
 */
export function hasRoom({ engine }: Host, group: Task[]): boolean {
  const others = [...engine.containers.values()]
    .filter(({ seen }) => seen.state === 'running')
    .map(({ plan }) => plan)
    .filter(({ claim }) => !group.some(({ slot }) => slot === splitClaimId(claim).slot))
    .filter(({ claim }) => !group.some(({ service }) => isSurplusOf(service, splitClaimId(claim).slot)));
  const taken = others.flatMap(({ ports }) => ports.map(({ published }) => published));
  let freeBytes = engine.info.memoryBytes;
  for (const { options } of others) freeBytes -= Number(options.HostConfig?.['MemoryReservation'] ?? 0);
  for (const { service } of group) {
    const { spec, id } = service;
    const replicas = others.filter(({ claim }) => slotService(claim) === id).length;
    if (replicas >= (spec.TaskTemplate.Placement?.MaxReplicas || Number.POSITIVE_INFINITY)) return false;
    if (hostPortsOf(spec).some(({ PublishedPort }) => PublishedPort && taken.includes(PublishedPort)))
      return false;
    freeBytes -= reservationsOf(spec.TaskTemplate).memoryBytes;
  }
  return freeBytes >= 0;
}

/**
 * A home without data binds nothing, unless it is a broken host, which cannot say whether it has created the
 * volume.
 */
export const isBoundElsewhere = (mesh: Mesh, state: State, host: Host, { service, slot }: Task): boolean =>
  slotVolumes(state, service, slot).some(({ name }) => {
    const home = mesh.hosts.find(({ id }) => id === volumeHome(state, name));
    if (home === host) return false;
    if (volumeExists(state, name)) return true;
    return home !== undefined && (home.engine.volumes.has(name) || isHalfBroken(mesh, home));
  });
