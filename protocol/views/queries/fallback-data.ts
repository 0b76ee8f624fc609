/**
 * Finds the versions whose mounts hold a service's data. After a failed update, the wanted one need not be
 * among them (rules D20, G13).
 */

import { isFallbackGeneration } from '../../auction/slots/rollout-rows.ts';
import { standbySettingsOf } from '../../auction/standby/sets.ts';
import { firstKeptUnhealthy } from '../../auction/updates/left-running.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { backupSettingsOf } from '../../model/services/backups.ts';
import { isGlobal, isStopped, type Service } from '../../model/services/read.ts';
import { specOfVersion } from '../../model/services/releases/setup.ts';
import {
  allSourcesOf,
  allWrittenSourcesOf,
  isVolumeOfSource,
  isVolumeUsedBy,
  multiHostSourcesOf,
  remoteVolumesOf,
} from '../../model/volumes/of-slot.ts';
import { divideSlots, type HalfSwitch } from './half-switch.ts';
import { hasTakenOver, updateOutcome } from './update-outcome.ts';

/**
 * Returns the service with the specification of its last working version, if an update to other mounts has
 * not succeeded so far.
 */
export function fallbackWithOtherMounts(state: State, service: Service): Service | undefined {
  const { spec, fallback } = service;
  if (!fallback || sameValue(fallback.task.ContainerSpec.Mounts, spec.TaskTemplate.ContainerSpec.Mounts))
    return undefined;
  if (!updateOutcome(state, service).isUnproven) return undefined;
  return { ...service, spec: specOfVersion(spec, fallback) };
}

/**
 * Returns the service in the version that runs. It returns both versions if their tasks run side by side, or
 * if none runs and either may have the latest writes.
 */
export function versionsInUse(state: State, service: Service): Service[] {
  const former = fallbackWithOtherMounts(state, service);
  if (!former) return [service];
  if (!updateOutcome(state, service).hasData) return [former];
  if (divideSlots(state, service)) return [service, former];
  const views = slotViewsOf(state, service);
  // In a slot that has fallen back, the holder is of the earlier version.
  const notReplaced = views.filter(({ older, leaving, holder }) =>
    [...older, ...leaving, holder].some((one) => one && isFallbackGeneration(service, one.row.group)),
  ).length;
  // The old task keeps serving while the new one fails on another host.
  if (notReplaced > 0 && notReplaced === views.length) return [former];
  const runs = hasTakenOver(views) || firstKeptUnhealthy(state, service, views) !== undefined;
  return runs && notReplaced === 0 ? [service] : [service, former];
}

/** Returns null unless some slots have their latest writes in the new mounts, and others in the old ones. */
export const halfSwitchOf = (state: State, service: Service): HalfSwitch | null =>
  fallbackWithOtherMounts(state, service) ? divideSlots(state, service) : null;

export const hasWriters = (service: Service): boolean =>
  !isStopped(service) && (isGlobal(service.spec) || service.slots.length > 0);

/** Lists the volumes and folders that the service writes now, and that this specification does not mount. */
export function sourcesHiddenBy(state: State, service: Service, spec: ServiceSpec): string[] {
  const written = versionsInUse(state, service).flatMap((one) => allWrittenSourcesOf(one.spec));
  const kept = allSourcesOf(spec);
  return [...new Set(written)].filter((source) => !kept.includes(source));
}

/** Lists the volumes and folders of this specification that a version in use does not mount. */
export function sourcesGainedBy(state: State, service: Service, spec: ServiceSpec): string[] {
  const inUse = versionsInUse(state, service).map((one) => allSourcesOf(one.spec));
  return allSourcesOf(spec).filter((source) => !inUse.every((sources) => sources.includes(source)));
}

/** Names the safeguards that a specification has for this one volume, and that end with its mount. */
export const safeguardsOf = (spec: ServiceSpec, source: string): string[] => [
  ...(standbySettingsOf(spec).has(source) ? ['standby'] : []),
  ...(backupSettingsOf(spec).some(({ volume }) => volume === source) ? ['own backup'] : []),
];

/** Lists the services whose last working version may run, and mounts this volume. */
export const fallbacksMounting = (state: State, volume: string): Service[] =>
  [...state.services.values()].filter((service) => {
    const former = fallbackWithOtherMounts(state, service);
    return former && allSourcesOf(former.spec).some((source) => isVolumeOfSource(source, volume));
  });

/**
 * Lists the last working versions that keep this volume from being deleted: those with a task that has it,
 * and those whose wanted version drops it, however few replicas they have.
 */
export const fallbacksNeeding = (state: State, volume: string): Service[] =>
  fallbacksMounting(state, volume).flatMap((service) => {
    const former = fallbackWithOtherMounts(state, service)!;
    const isDropped = !allSourcesOf(service.spec).some((source) => isVolumeOfSource(source, volume));
    return isDropped || isVolumeUsedBy(state, former, volume) ? former : [];
  });

/** Lists the services that have this volume on a single host, and only in their last working version. */
export const fallbackUsersOf = (state: State, volume: string): Service[] =>
  [...state.services.values()].filter((service) => {
    const former = fallbackWithOtherMounts(state, service);
    if (!former || isGlobal(former.spec) || isVolumeUsedBy(state, service, volume)) return false;
    const onAnyHost = [...remoteVolumesOf(former), ...multiHostSourcesOf(former.spec)];
    return !onAnyHost.includes(volume) && isVolumeUsedBy(state, former, volume);
  });
