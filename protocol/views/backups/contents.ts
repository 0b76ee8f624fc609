/**
 * Tells which volumes a backup holds, on which hosts they are, and in which containers its commands run
 * (rule G2).
 */

import { desiredSlots, onceHealthyClaim } from '../../auction/slots/slots.ts';
import { standbyInfoOf } from '../../auction/standby/info.ts';
import { standbyLateAfterMs } from '../../auction/standby/sets.ts';
import type { BackupInfo } from '../../base/contract/backups.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { VolumeInfo } from '../../base/contract/volume-info.ts';
import { repositoryKind } from '../../base/formats/backups.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { whyBackupsPaused } from '../../model/objects/mesh-backup.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { sharedFoldersOf } from '../../model/services/shared-folders.ts';
import { dataCreatedAt } from '../../model/volumes/home.ts';
import { knownVolumeNames } from '../../model/volumes/known.ts';
import {
  isVolumeOfSource,
  multiHostSourcesOf,
  volumeDrivers,
  volumeSources,
  writableSystemPaths,
  writtenSourcesOf,
} from '../../model/volumes/of-slot.ts';
import { isWorker } from '../../rows/records/member.ts';
import { fallbackWithOtherMounts } from '../queries/fallback-data.ts';
import { volumeInfo } from '../queries/volumes.ts';
import { type BackupPlan, servicesOfPlan } from './plans.ts';
import { backupMemory } from './status.ts';
import { savesFormerVersion } from './version.ts';

/** Nobody expects these paths in a backup. */
const WITHOUT_DATA = /^\/(proc|sys|dev|run|var\/run|etc\/localtime|etc\/timezone)(\/|$)|\.sock$/;

/** Returns the volumes and bind mounts of a service that may have data. */
export const dataMountsOf = (spec: ServiceSpec): string[] => [
  ...volumeSources(spec),
  ...multiHostSourcesOf(spec),
  ...writableSystemPaths(spec).filter((path) => !WITHOUT_DATA.test(path)),
];

/** Returns why no backup can hold this mount of a service, or null. */
export function whyNotBackedUp({ spec }: Pick<Service, 'spec'>, source: string): string | null {
  if (writableSystemPaths(spec).includes(source))
    return 'each host has its own files at this system path: if it holds data, add `x-shoal: {data: true}` to its mount';
  if (sharedFoldersOf(spec).includes(source)) return 'all hosts share it: back it up on its file server';
  if (volumeDrivers(spec).some(([name, made]) => name === source && made))
    return 'it has a driver or options, so its files are elsewhere';
  return isGlobal(spec) ? `the global service ${spec.Name} has different data on each host` : null;
}

export const NO_DATA_YET_REASON = 'it has no data yet';

const isOnlyRead = (spec: ServiceSpec, source: string): boolean =>
  volumeSources(spec).includes(source) && !writtenSourcesOf(spec).includes(source);

/**
 * Lists the mounts of a service, during an unproven update those of both versions. What only the version that
 * is not saved reads may belong to someone else, so a restore must not replace it (rule G13).
 */
function mountsToBackUp(state: State, service: Service): { user: Service; source: string }[] {
  const mountsOf = (user: Service) => dataMountsOf(user.spec).map((source) => ({ user, source }));
  const former = fallbackWithOtherMounts(state, service);
  if (!former) return mountsOf(service);
  const [saved, other] = savesFormerVersion(state, service) ? [former, service] : [service, former];
  const own = dataMountsOf(saved.spec);
  const more = mountsOf(other).filter(
    ({ source }) => !own.includes(source) && !isOnlyRead(other.spec, source),
  );
  return [...mountsOf(saved), ...more];
}

interface Contents extends Pick<BackupInfo, 'leftOut'> {
  volumes: VolumeInfo[];
}

export function backupContents(state: State, plan: BackupPlan): Contents {
  const { volume: only, exclude = [] } = plan.settings;
  const services = servicesOfPlan(state, plan);
  const names = knownVolumeNames(state);
  const volumes = new Map<string, VolumeInfo>();
  const leftOut = new Map<string, string>();
  for (const { user, source } of services.flatMap((service) => mountsToBackUp(state, service))) {
    if (only !== undefined && source !== only) continue;
    const why = exclude.includes(source) ? 'it is excluded' : whyNotBackedUp(user, source);
    const found = names
      .filter((name) => isVolumeOfSource(source, name))
      .map((name) => volumeInfo(state, name))
      .filter(({ copies, lostOn }) => lostOn !== undefined || copies.some(({ isUsed }) => isUsed));
    if (why !== null || found.length === 0) leftOut.set(source, why ?? NO_DATA_YET_REASON);
    else for (const one of found) volumes.set(one.name, one);
  }
  for (const name of only === undefined ? names : []) {
    const { unnamed, usedBy } = volumeInfo(state, name);
    if (unnamed && services.some((one) => usedBy.includes(one.name)))
      leftOut.set(`${unnamed.path} of ${unnamed.task}`, 'the volume has no name: give it one');
  }
  return {
    volumes: [...volumes.values()]
      .filter(({ name }) => !leftOut.has(name))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    leftOut: [...leftOut].map(([name, why]) => ({ name, why })),
  };
}

/** Volumes of one host that a backup holds as of one moment. */
export interface BackupPart {
  host: HostId;
  volumes: string[];
  commands: { container: string; before?: string | undefined; after?: string | undefined }[];
  /** the host whose standbys restic reads, and the timeout for their next sync */
  standby?: { host: HostId; waitMs: number };
}

/** A backup waits for the next sync of a standby only if syncs are this frequent. */
const MAX_EVERY_MS = 120_000;

/**
 * Finds a standby that the backup can read instead of the volume. None suits a backup with commands, which
 * must run around the pause, or one to a folder, which the standby host may lack. `set` names the standby's
 * volumes.
 */
function standbyFor(state: State, { settings, members, isOfMesh }: BackupPlan, volume: string) {
  const hasCommands = members.some((one) => (one.settings.before ?? one.settings.after) !== undefined);
  const standby =
    hasCommands || repositoryKind(settings.to) === 'folder' ? null : standbyInfoOf(state, volume);
  const host = standby?.copies.find(({ stage }) => stage === 'current')?.hostId;
  if (!standby?.settings || host === undefined || standby.settings.everyMs > MAX_EVERY_MS) return null;
  if (isOfMesh && !isOperator(state, host)) return null;
  return { set: standby.volumes.join(), host, waitMs: standbyLateAfterMs(standby.settings.everyMs) };
}

/** Splits a backup into its parts, or returns an error message if no complete backup can be made now. */
export function backupParts(state: State, plan: BackupPlan): BackupPart[] | string {
  const { volumes, leftOut } = backupContents(state, plan);
  if (plan.kind === 'volume' && volumes.length === 0)
    return `${plan.name} cannot be read, since ${leftOut[0]?.why ?? 'no service mounts it'}`;
  const parts = new Map<string, BackupPart>();
  for (const { name, copies, lostOn } of volumes) {
    const copy = copies.find(({ isUsed }) => isUsed);
    if (!copy || lostOn !== undefined) return `${name} is lost, and is waiting for a restore`;
    if (copy.state !== 'alive' && copy.state !== 'suspect')
      return `${name} is on ${copy.host}, whose state is ${copy.state}`;
    if (plan.isOfMesh && !isOperator(state, copy.hostId))
      return `${name} is on the worker ${copy.host}, which may not open the mesh's repository: give ${plan.name} its own \`backup\` in its compose file, or move the volume to an operator host`;
    if (`${plan.settings.to}/`.startsWith(`${name}/`))
      return `${name} contains the repository itself: exclude it, or choose another folder`;
    const standby = standbyFor(state, plan, name);
    const key = standby ? `${copy.hostId} ${standby.set}` : copy.hostId;
    const part = parts.get(key) ?? { host: copy.hostId, volumes: [], commands: [] };
    if (standby) part.standby = { host: standby.host, waitMs: standby.waitMs };
    part.volumes.push(name);
    parts.set(key, part);
  }
  for (const { service, settings } of plan.members) {
    const { before, after } = settings;
    if (before === undefined && after === undefined) continue;
    for (const slot of desiredSlots(state, service)) {
      const claim = onceHealthyClaim(state, slot);
      const part = claim && parts.get(claim.row.origin);
      if (!part || !claim.body.container)
        return `a task of ${service.name} is not running, so the commands of the backup cannot run in it`;
      part.commands.push({ container: claim.body.container, before, after });
    }
  }
  return [...parts.values()];
}

/**
 * Names the protected volumes: their backup has succeeded at least once, and nothing blocks it now
 * (rule U10).
 */
export function backedUpVolumeNames(state: State, plan: BackupPlan): string[] {
  const last = backupMemory(state, plan)?.last;
  if (!last || whyBackupsPaused(state, plan.settings.to) !== null) return [];
  const { volumes } = backupContents(state, plan);
  const isOnWorker = ({ hostId }: VolumeInfo): boolean => hostId !== null && isWorker(state.table, hostId);
  if (plan.isOfMesh && volumes.some(isOnWorker)) return [];
  const existed = (name: string): boolean =>
    (dataCreatedAt(state, name) ?? Number.POSITIVE_INFINITY) <= last.at + last.tookMs;
  return volumes.map(({ name }) => name).filter(existed);
}
