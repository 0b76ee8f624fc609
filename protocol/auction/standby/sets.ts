/** Finds the sets of volumes that are copied and failed over together, and their settings (rule F1). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { StandbySettings } from '../../base/contract/standby.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import { STANDBY_LABEL } from '../../base/formats/labels.ts';
import { failoverModeOf, readStandbyLabels } from '../../base/formats/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { lacksAgentOrEngine } from '../../membership/verdict/endpoints.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { copiesOf, copyHostsOf, volumeHome } from '../../model/volumes/home.ts';
import { isOnEachHost } from '../../model/volumes/known.ts';
import { anonymousUseOf, slotVolumes } from '../../model/volumes/of-slot.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { claimStatus } from '../claims/status.ts';
import { tasksTiedToVolume, type VolumeTask } from '../placement/volume-users.ts';

export interface VolumeSet {
  /** all tasks that share these volumes or a host */
  users: VolumeTask[];
  /** the volumes that can be copied, sorted */
  volumes: string[];
  /** bind mounts and volumes of drivers, which tie the tasks to their host */
  fixed: string[];
  /** null: no service asks for copies */
  settings: StandbySettings | null;
}

const NONE: ReadonlyMap<string, StandbySettings> = new Map();
const known = new WeakMap<ServiceSpec, typeof NONE>();

/**
 * Returns the settings by the sources of a service's mounts. A label that cannot be read asks for nothing.
 */
export function standbySettingsOf(spec: ServiceSpec): typeof NONE {
  if (spec.Labels?.[STANDBY_LABEL] === undefined || isGlobal(spec)) return NONE;
  const read = known.get(spec) ?? readStandbyLabels(spec.Labels);
  const asked = typeof read === 'string' ? NONE : read;
  known.set(spec, asked);
  return asked;
}

/**
 * Merges two settings so that each gets at least the safety that it asks for. All volumes share one pause, so
 * the longest allowed pause counts.
 */
const joined = (a: StandbySettings, b: StandbySettings): StandbySettings => {
  const ofAuto = failoverModeOf(a) === failoverModeOf(b) ? [a, b] : [a.isFenced || !b.isAuto ? a : b];
  const maxPauseMs = Math.max(a.maxPauseMs ?? 0, b.maxPauseMs ?? 0);
  return {
    ...(maxPauseMs > 0 && { maxPauseMs }),
    copies: Math.max(a.copies, b.copies),
    everyMs: Math.min(a.everyMs, b.everyMs),
    isAuto: a.isAuto || b.isAuto,
    ...((a.isFenced || b.isFenced) && { isFenced: true }),
    afterMs: Math.max(...ofAuto.map(({ afterMs }) => afterMs)),
    maxAgeMs: Math.min(...ofAuto.map(({ maxAgeMs }) => maxAgeMs)),
  };
};

export function volumeSetOf(state: State, volume: string, specOf = ({ spec }: Service) => spec): VolumeSet {
  // Anonymous volumes have no standbys (rule D19).
  const isNamed = (name: string): boolean => anonymousUseOf(state, name) === undefined;
  const users = isNamed(volume) ? tasksTiedToVolume(state, volume) : [];
  const mounted = users.flatMap(({ service, slot }) =>
    slotVolumes(state, service, slot).map((one) => ({
      ...one,
      asked: standbySettingsOf(specOf(service)).get(one.source),
    })),
  );
  const isFixed = (name: string): boolean =>
    isBindPath(name) || isOnEachHost(state, name) || mounted.some((one) => one.name === name && one.how.made);
  const names = [...new Set([volume, ...users.flatMap((user) => user.names).filter(isNamed)])].sort();
  const asked = mounted.flatMap((one) => one.asked ?? []);
  return {
    users,
    volumes: names.filter((name) => !isFixed(name)),
    fixed: names.filter(isFixed),
    settings: asked.length > 0 ? asked.reduce(joined) : null,
  };
}

/** Lists the volumes of a service for which it asks for copies. */
export function volumesWantingStandby(state: State, service: Service): string[] {
  const asked = standbySettingsOf(service.spec);
  if (asked.size === 0) return [];
  const mounted = service.slots.flatMap((slot) => slotVolumes(state, service, slot));
  return [...new Set(mounted.flatMap(({ source, name }) => (asked.has(source) ? name : [])))];
}

export const allVolumesWantingStandby = (state: State): string[] =>
  [...state.services.values()].flatMap((service) => volumesWantingStandby(state, service));

/** Returns the sets of these volumes, each set once. */
export function volumeSetsOf(state: State, volumes: readonly string[], find = volumeSetOf): VolumeSet[] {
  const sets: VolumeSet[] = [];
  for (const volume of volumes)
    if (!sets.some((set) => set.volumes.includes(volume))) sets.push(find(state, volume));
  return sets;
}

/** Returns the copy that tasks use, which is the source of all syncs. Null: the home has none yet. */
export function primaryCopyOf(state: State, volume: string): { host: HostId; since: Millis } | null {
  const host = volumeHome(state, volume);
  if (host === null || !copyHostsOf(state, volume).includes(host)) return null;
  const copy = copiesOf(state, volume).find(({ row }) => row.group === host);
  return copy ? { host, since: copy.body.since } : null;
}

/**
 * Returns the lineage: a number that distinguishes these volumes from earlier ones with the same names on the
 * same host (rule F6).
 */
export const volumeLineage = (state: State, volumes: readonly string[]): number =>
  Math.max(0, ...volumes.map((volume) => primaryCopyOf(state, volume)?.since ?? 0));

/** True if the task is healthy on this host, or has finished there, and the host's agent works. */
export const isTaskHealthyOn = (state: State, slot: Slot, host: HostId): boolean =>
  !lacksAgentOrEngine(state, host) &&
  entriesOf(state.table, 'claim', slot).some(
    (entry) =>
      entry.row.origin === host &&
      (isHealthy(entry.body) || entry.body.finished) &&
      claimStatus(state, entry).counts,
  );

/**
 * A standby is late after three intervals. The minimum leaves time for a sync and for a restart of an agent.
 */
export const standbyLateAfterMs = (everyMs: Millis): Millis => Math.max(15_000, 3 * everyMs);
