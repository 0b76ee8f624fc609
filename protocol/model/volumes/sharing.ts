/** Decides whether the replicas of a service share a named volume, or each has its own (rule D9). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath, isBindPath } from '../../base/formats/folder.ts';
import { EXTERNAL_VOLUMES_LABEL, SAME_HOST_LABEL } from '../../base/formats/labels.ts';
import { hasTemplate } from '../../base/formats/templates.ts';
import type { State } from '../../base/state.ts';
import { checkedMountsOf } from '../services/options/mounts.ts';
import { isOneOff, replicasOf } from '../services/read.ts';
import { isDatabaseMount } from './database.ts';
import { writeSharedFlag } from './home.ts';
import {
  isVolumeOfSource,
  otherReplicaVolumes,
  storedSharing,
  volumeDrivers,
  volumeSources,
} from './of-slot.ts';
import type { VolumeFindings } from './search.ts';
import { allowsOtherWriters } from './writers.ts';

const presentSpecs = ({ services }: State): ServiceSpec[] => [...services.values()].map(({ spec }) => spec);

const indexes = new WeakMap<readonly ServiceSpec[], Map<string, Set<ServiceSpec>>>();

/** Uses an index, since a deploy asks this of one list for each of its volumes. */
function specsMounting(specs: readonly ServiceSpec[], source: string): ServiceSpec[] {
  const known = indexes.get(specs);
  const index = known ?? new Map<string, Set<ServiceSpec>>();
  for (const spec of known ? [] : specs) {
    const named = checkedMountsOf(spec.TaskTemplate).flatMap((one) =>
      one.Type === 'volume' ? (one.Source ?? []) : [],
    );
    const sources = [...volumeSources(spec), ...named];
    for (const one of sources) index.set(one, (index.get(one) ?? new Set()).add(spec));
  }
  indexes.set(specs, index);
  return [...(index.get(source) ?? [])];
}

/** One-off commands do not count, since they use the volume of the first replica. */
const usersOf = (specs: readonly ServiceSpec[], source: string): ServiceSpec[] =>
  specs.filter((spec) => !isOneOff({ spec }) && volumeSources(spec).includes(source));

const hasSeveralReplicas = (spec: ServiceSpec): boolean => replicasOf(spec) > 1;

/** True if `max_replicas_per_node` does not let one host run all replicas. */
export function needsSeveralHosts(spec: ServiceSpec): boolean {
  const limit = spec.TaskTemplate.Placement?.MaxReplicas ?? 0;
  return limit > 0 && replicasOf(spec) > limit;
}

const asksToShare = (spec: ServiceSpec, source: string): boolean =>
  checkedMountsOf(spec.TaskTemplate).some(
    (mount) =>
      mount.Type === 'volume' &&
      mount.Source === source &&
      mount.VolumeOptions?.Labels?.[SAME_HOST_LABEL] === 'true',
  );

/** shoal makes no further volumes of these: they would lack the files, or be the same folder. */
const isOneOfAKind = (spec: ServiceSpec, source: string): boolean =>
  spec.Labels?.[EXTERNAL_VOLUMES_LABEL]?.split(',').includes(source) ||
  volumeDrivers(spec).some(([name, made]) => name === source && made !== undefined);

/** True if the replicas are on several hosts: by a limit, as under Swarm, or for volumes of their own. */
function areKeptApart(state: State, users: readonly ServiceSpec[], source: string): boolean {
  const replicated = users.filter(hasSeveralReplicas);
  if (replicated.length === 0 || users.some((spec) => isOneOfAKind(spec, source))) return false;
  if (replicated.every(needsSeveralHosts)) return true;
  if (users.length > 1) return false;
  const versions = [...users, ...presentSpecs(state).filter(({ Name }) => Name === users[0]?.Name)];
  return versions
    .flatMap(volumeSources)
    .some((other) => other !== source && !hasTemplate(other) && hasOwnVolumes(state, other));
}

const hasOwnVolumes = (state: State, source: string): boolean =>
  storedSharing(state, source) !== true && otherReplicaVolumes(state, source).length > 0;

/**
 * Decides whether all tasks share the volume once the services are `specs`. Call this while `state` has the
 * services from before the change. Only `same_host` gives a replica another volume than it has.
 */
export function decideSharing(
  state: State,
  source: string,
  specs = presentSpecs(state),
  found: VolumeFindings['found'] = {},
): boolean {
  if (hasTemplate(source)) return false;
  if (isBindPath(source)) return true;
  const mounting = specsMounting(specs, source);
  if (mounting.some((spec) => asksToShare(spec, source))) return true;
  const stored = storedSharing(state, source);
  if (stored !== null && usersOf(presentSpecs(state).filter(hasSeveralReplicas), source).length > 0)
    return stored;
  const onDisk = Object.keys(found).filter((name) => name !== source && found[name]?.length);
  if (hasOwnVolumes(state, source)) return false;
  if (stored !== true && onDisk.some((name) => isVolumeOfSource(source, name))) return false;
  return !areKeptApart(state, usersOf(mounting, source), source);
}

export const writesDatabaseIn = (spec: ServiceSpec, source: string): boolean =>
  checkedMountsOf(spec.TaskTemplate).some(
    (mount) =>
      mount.Type === 'volume' &&
      mount.Source === source &&
      !mount.ReadOnly &&
      isDatabaseMount(spec, cleanPath(mount.Target)),
  );

/** True if sharing the volume would let several replicas of this service write the files of one database. */
export const wouldShareDatabase = (spec: ServiceSpec, source: string): boolean =>
  hasSeveralReplicas(spec) &&
  writesDatabaseIn(spec, source) &&
  !asksToShare(spec, source) &&
  !allowsOtherWriters(spec);

/** Records what a backup says about a volume. */
export function writeSavedSharing(state: State, volume: string, isShared: boolean): void {
  // A backup of a single replica may say "not shared". That must not part the replicas that share it now.
  const wouldPart = storedSharing(state, volume) === true && otherReplicaVolumes(state, volume).length === 0;
  if (isShared || !wouldPart) writeSharedFlag(state, volume, isShared);
}

/** Lists the volumes of which each replica has its own, although nothing says that it should. */
export function splitSourcesOf(state: State, spec: ServiceSpec): string[] {
  if (spec.TaskTemplate.Placement?.MaxReplicas || isOneOff({ spec })) return [];
  return volumeSources(spec)
    .filter((source) => !hasTemplate(source) && !writesDatabaseIn(spec, source))
    .filter((source) => hasOwnVolumes(state, source));
}
