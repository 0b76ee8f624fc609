/** Tells which volumes a task has. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { VolumePlan } from '../../base/engine.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import { SHARED_VOLUME_LABEL } from '../../base/formats/labels.ts';
import { fillSlotTemplate, hasTemplate } from '../../base/formats/templates.ts';
import { type Slot, slotIndex, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { readIfValid } from '../../base/wire/shape.ts';
import { entriesOf, latestEntry, rowIds } from '../../rows/records/table.ts';
import { isSystemPathOf } from '../services/data-folders.ts';
import { containerJoins } from '../services/options/joins.ts';
import {
  bindDeviceOf,
  checkedMountsOf,
  driverOf,
  hasAnonymousVolumes,
  hasRemoteDriver,
  hostPathOf,
  isAnonymousMount,
  mountsOption,
  type SpecMount,
} from '../services/options/mounts.ts';
import { isGlobal, replicasOf, type Service } from '../services/read.ts';
import { followedWriterFolders } from '../services/read-folders.ts';
import { sharedFoldersOf } from '../services/shared-folders.ts';
import { type AnonymousVolumeRecord, anonymousRecordOf } from './anonymous.ts';
import { anonymousDataOf } from './anonymous-data.ts';

export interface SlotVolume {
  /** name in the specification */
  source: string;
  /** name on the host, and id of its records */
  name: string;
  /** how the engine creates the volume */
  how: Pick<VolumePlan, 'labels' | 'made'>;
}

type DataMount = Exclude<SpecMount, { Type: 'tmpfs' }>;

/** Cache of parsed mounts, keyed by the specification's `Mounts` value, since they are read constantly. */
const known = new WeakMap<object, readonly DataMount[]>();

/** Returns the mounts whose data belongs to the task: named volumes, and writable bind mounts (rule D6). */
const mountsOf = (spec: ServiceSpec): readonly DataMount[] =>
  allMountsOf(spec).filter((mount) => !isFree(spec, mount));

/**
 * Returns true if several hosts may write the volume at once, so that it ties no task to a host (rules D7,
 * D26).
 */
const isFree = (spec: ServiceSpec, mount: DataMount): boolean =>
  sharedFoldersOf(spec).includes(hostPathOf(mount) ?? '') ||
  (hasRemoteDriver(driverOf(mount)) &&
    (replicasOf(spec) > 1 || labelsOf(mount)?.[SHARED_VOLUME_LABEL] === 'true'));

const labelsOf = (mount: DataMount): Record<string, string> | undefined =>
  mount.Type === 'volume' ? mount.VolumeOptions?.Labels : undefined;

function allMountsOf(spec: ServiceSpec): readonly DataMount[] {
  const held = spec.TaskTemplate.ContainerSpec['Mounts'];
  if (typeof held !== 'object' || held === null) return [];
  const read = known.get(held) ?? readMounts(held);
  known.set(held, read);
  // The cache knows no labels, and a label decides whether a system path holds data.
  return read.filter(({ Type, Source }) => Type === 'volume' || !isSystemPathOf(spec, Source));
}

const readMounts = (held: object): readonly DataMount[] =>
  (readIfValid(mountsOption.check, held, mountsOption.key) ?? [])
    .filter((mount) => mount.Type !== 'tmpfs')
    .filter((mount) => !isAnonymousMount(mount))
    .filter(({ Type, ReadOnly }) => Type === 'volume' || !ReadOnly);

const howToMake = (mount: DataMount): SlotVolume['how'] => {
  const labels = labelsOf(mount);
  const made = driverOf(mount);
  return { ...(labels && { labels }), ...(made && { made }) };
};

/** Names of volumes as a specification has them. */
export const volumeSources = (spec: ServiceSpec): string[] => mountsOf(spec).map(({ Source }) => Source);

export const writtenSourcesOf = (spec: ServiceSpec): string[] =>
  mountsOf(spec).flatMap(({ Source, ReadOnly }) => (ReadOnly ? [] : Source));

/** Like `volumeSources`, but with the volumes and folders that several hosts may write at once. */
export const allSourcesOf = (spec: ServiceSpec): string[] => allMountsOf(spec).map(({ Source }) => Source);

export const allWrittenSourcesOf = (spec: ServiceSpec): string[] =>
  allMountsOf(spec).flatMap(({ Source, ReadOnly }) => (ReadOnly ? [] : Source));

/** Returns the writable bind mounts that are no volumes, since each host has its own (rule D6). */
export const writableSystemPaths = (spec: ServiceSpec): string[] =>
  checkedMountsOf(spec.TaskTemplate).flatMap((mount) =>
    mount.Type === 'bind' && !mount.ReadOnly && isSystemPathOf(spec, mount.Source) ? mount.Source : [],
  );

/** Names of volumes as a specification has them, by their path in the container. */
export const sourcesByTarget = (spec: ServiceSpec): Map<string, string> =>
  new Map(mountsOf(spec).map(({ Target, Source }) => [Target, Source]));

export const hasVolumes = ({ spec }: Pick<Service, 'spec'>): boolean => mountsOf(spec).length > 0;

/**
 * True if the service writes any volume, including volumes on a file server and anonymous volumes, which tie
 * no task to a host.
 */
export const writesData = (service: Pick<Service, 'spec'>): boolean =>
  writesVolumes(service) ||
  hasAnonymousVolumes(service.spec.TaskTemplate) ||
  allMountsOf(service.spec).some(({ ReadOnly }) => ReadOnly !== true);

export const writesVolumes = ({ spec }: Pick<Service, 'spec'>): boolean =>
  mountsOf(spec).some(({ ReadOnly }) => ReadOnly !== true) ||
  containerJoins(spec).some(({ part, isReadOnly }) => part === 'volumes' && !isReadOnly);

/** `sharing.ts` decides which of these volumes exist once for all tasks (rule D9). */
export function namedSlotVolumes(state: State, service: Service, slot: Slot): SlotVolume[] {
  const index = indexOf(service.spec, slot);
  return mountsOf(service.spec).map((mount) => ({
    source: mount.Source,
    name:
      index !== 1 && isSharedByAllTasks(state, mount.Source)
        ? mount.Source
        : replicaVolumeName(mount.Source, index),
    how: howToMake(mount),
  }));
}

/** Returns the volumes of a slot, with the anonymous ones that are data. */
export function slotVolumes(state: State, service: Service, slot: Slot): SlotVolume[] {
  const named = namedSlotVolumes(state, service, slot);
  const anonymous = isGlobal(service.spec) ? [] : anonymousDataOf(state, service, slot);
  if (anonymous.length === 0) return named;
  return [...named, ...anonymous.map(({ volume }) => ({ source: volume, name: volume, how: {} }))];
}

export function slotVolumeNames(state: State, slot: Slot): string[] {
  const service = state.services.get(slotService(slot));
  return service ? slotVolumes(state, service, slot).map(({ name }) => name) : [];
}

/** Names of the volumes that the task mounts for writing, as its host has them. */
export function writtenVolumesOf(state: State, service: Service, slot: Slot): string[] {
  const mounts = mountsOf(service.spec);
  return slotVolumes(state, service, slot).flatMap(({ name }, at) => (mounts[at]?.ReadOnly ? [] : name));
}

const indexOf = (spec: ServiceSpec, slot: Slot): number => (isGlobal(spec) ? 1 : Number(slotIndex(slot)));

/** Returns the volumes of a specification that several hosts may write at once. */
export const multiHostSourcesOf = (spec: ServiceSpec): string[] =>
  allMountsOf(spec).flatMap((mount) => (isFree(spec, mount) ? mount.Source : []));

/**
 * Returns the task's volumes that several hosts may write at once, and that the task can mount on any host.
 */
export const multiHostVolumes = ({ spec }: Pick<Service, 'spec'>, slot: Slot): SlotVolume[] =>
  allMountsOf(spec)
    .filter((mount) => isFree(spec, mount))
    .map((mount) => {
      const source = mount.Source;
      const name = hasTemplate(source) ? replicaVolumeName(source, indexOf(spec, slot)) : source;
      return { source, name, how: howToMake(mount) };
    });

/** Drivers of the volumes in a specification, by the names of the volumes. */
export const volumeDrivers = (spec: ServiceSpec): [name: string, made: VolumePlan['made']][] =>
  allMountsOf(spec).flatMap((mount) => (mount.Type === 'volume' ? [[mount.Source, driverOf(mount)]] : []));

/** Returns the options of a volume that binds a folder of its host, by which a new copy must be created. */
export const bindOptionsOf = (specs: readonly ServiceSpec[], volume: string): VolumePlan['made'] =>
  specs
    .flatMap(volumeDrivers)
    .find(([source, made]) => bindDeviceOf(made) && isVolumeOfSource(source, volume))?.[1];

/** Volumes of this service that every host reaches, but only one may write. */
export const remoteVolumesOf = ({ spec }: Pick<Service, 'spec'>): string[] =>
  mountsOf(spec).flatMap((mount) =>
    hasRemoteDriver(driverOf(mount)) ? replicaVolumeName(mount.Source, 1) : [],
  );

export const isRemoteVolume = (state: State, volume: string): boolean =>
  servicesUsingVolume(state, volume).some((service) => remoteVolumesOf(service).includes(volume));

/**
 * Returns the volume name of a replica. `{{.Task.Slot}}` in the name marks where the replica's number goes.
 */
export const replicaVolumeName = (source: string, index: number): string => {
  if (hasTemplate(source)) return fillSlotTemplate(source, String(index));
  return index === 1 ? source : `${source}.${index}`;
};

const isOfReplica = (volume: string, source: string): boolean => {
  if (!hasTemplate(source))
    return (
      !isBindPath(source) && volume.startsWith(`${source}.`) && /^\d+$/.test(volume.slice(source.length + 1))
    );
  const [before = '', ...after] = fillSlotTemplate(source, '\0').split('\0');
  const index = /^\d+/.exec(volume.slice(before.length))?.[0];
  return index !== undefined && volume === [before, ...after].join(index);
};

export const specsIn = ({ services }: State): ServiceSpec[] => [...services.values()].map(({ spec }) => spec);

/** Returns whether all tasks share the volume, as a command has decided; null: not decided yet. */
export const storedSharing = ({ table }: State, source: string): boolean | null =>
  hasTemplate(source)
    ? false
    : isBindPath(source) || (latestEntry(table, 'volume', source, 'home')?.body.isShared ?? null);

/** Until the decision is stored, replicas share the volume unless they have their own. */
export const isSharedByAllTasks = (state: State, source: string): boolean =>
  storedSharing(state, source) ?? otherReplicaVolumes(state, source).length === 0;

/** Returns the volumes that further replicas have in place of `source`. */
export function otherReplicaVolumes({ table }: State, source: string): string[] {
  const idsOf = (kind: 'volume' | 'copy'): string[] =>
    rowIds(table, kind).filter((name) => isOfReplica(name, source));
  // A volume for which no host suited at first has a copy, but no row about its home.
  const exists = (name: string): boolean => {
    const home = latestEntry(table, 'volume', name, 'home');
    return home ? home.body.host !== null : entriesOf(table, 'copy', name).some(({ body }) => !body.gone);
  };
  return [...new Set([...idsOf('volume'), ...idsOf('copy')])].filter(exists).sort();
}

/** Services that have this volume, or had it when they ran more tasks. */
export function servicesUsingVolume(state: State, volume: string): Service[] {
  const slot = slotOfAnonymous(state, volume);
  return [...state.services.values()].filter(
    ({ id, spec }) =>
      (slot && id === slotService(slot)) ||
      allMountsOf(spec).some(({ Source }) => isVolumeOfSource(Source, volume)),
  );
}

/**
 * Tells which task has or had an anonymous volume. Undefined for other volumes, and once a service names this
 * one (rule D18).
 */
export function anonymousUseOf(state: State, volume: string): AnonymousVolumeRecord | undefined {
  const use = anonymousRecordOf(state, volume);
  return use && !specsIn(state).some((spec) => volumeSources(spec).includes(volume)) ? use : undefined;
}

/** Names a volume for people: an anonymous one as `/data of shop_cache.1`. Commands need its real name. */
export function volumeLabel(state: State, volume: string): string {
  const use = anonymousUseOf(state, volume);
  return use ? `${use.path} of ${use.task}` : volume;
}

function slotOfAnonymous(state: State, volume: string): Slot | undefined {
  const use = anonymousRecordOf(state, volume);
  return use?.isFormer === false ? use.slot : undefined;
}

/**
 * Returns true if `volume` is the volume named `source` in a specification, or a replica's volume of that
 * name.
 */
export const isVolumeOfSource = (source: string, volume: string): boolean =>
  volume === source || isOfReplica(volume, source);

/** Returns true if a task of the service has this volume now. */
export const isVolumeUsedBy = (state: State, service: Service, volume: string): boolean =>
  service.slots.some((slot) =>
    [...slotVolumes(state, service, slot), ...multiHostVolumes(service, slot)].some(
      ({ name }) => name === volume,
    ),
  ) ||
  service.slots.includes(slotOfAnonymous(state, volume) ?? '') ||
  (isGlobal(service.spec) &&
    (volumeSources(service.spec).includes(volume) || !!slotOfAnonymous(state, volume)));

/** Returns the bind mounts that this service reads and that another service writes on a single host. */
export const foldersReadBy = (state: State, { spec, requirements }: Service): string[] => [
  ...followedWriterFolders(spec),
  ...requirements
    .flatMap((requirement) => (requirement.startsWith(PATH) ? requirement.slice(PATH.length) : []))
    .filter((path) => {
      const writers = servicesUsingVolume(state, path);
      return (
        writers.length > 0 &&
        !writers.some(({ spec }) => isGlobal(spec) || sharedFoldersOf(spec).includes(path))
      );
    }),
];
const PATH = 'path:';
