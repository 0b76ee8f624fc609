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
import { hostName } from '../../membership/verdict/view.ts';
import { whyBackupsPaused } from '../../model/objects/mesh-backup.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { bindDeviceOf, hasRemoteDriver } from '../../model/services/options/mounts.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { sharedFoldersOf } from '../../model/services/shared-folders.ts';
import {
  type AnonymousVolumeRecord,
  excludedNameOf,
  mayHoldData,
  slotsWithAnonymousVolumes,
} from '../../model/volumes/anonymous.ts';
import { anonymousDataOf, declaredAsData, mountAt } from '../../model/volumes/anonymous-data.ts';
import { unlistedDataPaths } from '../../model/volumes/folders.ts';
import { dataCreatedAt } from '../../model/volumes/home.ts';
import { knownVolumeNames } from '../../model/volumes/known.ts';
import {
  isVolumeOfSource,
  multiHostSourcesOf,
  slotVolumeNames,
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
  if (volumeDrivers(spec).some(([name, made]) => name === source && made && !bindDeviceOf(made)))
    return 'it has a driver or options, so its files are elsewhere';
  return isGlobal(spec) ? `the global service ${spec.Name} has different data on each host` : null;
}

/** False for the files of a file server, of memory, and of the hosts themselves. */
function isOnOwnDisk(spec: ServiceSpec, source: string): boolean {
  if (writableSystemPaths(spec).includes(source)) return unlistedDataPaths(spec).includes(source);
  const made = volumeDrivers(spec).find(([name]) => name === source)?.[1];
  const isElsewhere =
    hasRemoteDriver(made) || made?.options['type'] === 'tmpfs' || multiHostSourcesOf(spec).includes(source);
  return !isElsewhere && writtenSourcesOf(spec).includes(source);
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
  /** why the backup lacks data of the hosts' own disks that nobody has excluded */
  gaps: string[];
}

export function backupContents(state: State, plan: BackupPlan): Contents {
  const { volume: only, exclude = [] } = plan.settings;
  const services = servicesOfPlan(state, plan);
  const names = knownVolumeNames(state);
  const volumes = new Map<string, VolumeInfo>();
  const leftOut = new Map<string, string>();
  const lacking = new Set<string>();
  for (const { user, source } of services.flatMap((service) => mountsToBackUp(state, service))) {
    if (only !== undefined && source !== only) continue;
    const why = exclude.includes(source) ? 'it is excluded' : whyNotBackedUp(user, source);
    if (why !== null && !exclude.includes(source) && isOnOwnDisk(user.spec, source)) lacking.add(source);
    const found = names
      .filter((name) => isVolumeOfSource(source, name))
      .map((name) => volumeInfo(state, name))
      .filter(({ copies, lostOn }) => lostOn !== undefined || copies.some(({ isUsed }) => isUsed));
    if (why !== null || found.length === 0) leftOut.set(source, why ?? NO_DATA_YET_REASON);
    else for (const one of found) volumes.set(one.name, one);
  }
  const hosts = [...volumes.values()].map(({ hostId }) => hostId);
  const anonymousOf = (service: Service): AnonymousVolumeRecord[] =>
    slotsWithAnonymousVolumes(state, service).flatMap((slot) => anonymousDataOf(state, service, slot));
  for (const service of only === undefined ? services : [])
    for (const one of anonymousOf(service)) {
      const why = whyAnonymousLeftOut(state, plan, service, one, hosts);
      const name = `${one.path} of ${one.task}`;
      if (exclude.includes(excludedNameOf(state, one.volume))) leftOut.set(name, 'it is excluded');
      else if (why === null) volumes.set(one.volume, volumeInfo(state, one.volume));
      else if (mayHoldData(one)) {
        leftOut.set(name, `${why}, or ${exclusionAdvice(state, one.volume)}`);
        lacking.add(name);
      }
    }
  return {
    volumes: [...volumes.values()]
      .filter(({ name }) => !leftOut.has(name))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    leftOut: [...leftOut].map(([name, why]) => ({ name, why })),
    gaps: [...lacking].map((name) => `${name} is not included, since ${leftOut.get(name)}`),
  };
}

const exclusionAdvice = (state: State, volume: string): string =>
  `exclude \`${excludedNameOf(state, volume)}\``;

/** `hosts`: those that get the repository's password anyway. */
function whyAnonymousLeftOut(
  state: State,
  { isOfMesh }: BackupPlan,
  { spec, name }: Service,
  { host, path }: AnonymousVolumeRecord,
  hosts: readonly (HostId | null)[],
): string | null {
  const declare = (isData: boolean): string =>
    `\`{type: volume, target: ${path}, x-shoal: {data: ${isData}}}\``;
  if (isGlobal(spec))
    return `the global service ${name} has different data on each host: if it needs no backup, mount ${declare(false)}`;
  if (
    !isWorker(state.table, host) ||
    declaredAsData(mountAt(spec, path)) ||
    (!isOfMesh && hosts.includes(host))
  )
    return null;
  return `the worker ${hostName(state, host)} would get the repository's password for it: mount ${declare(true)} to allow that`;
}

const describeVolume = ({ name, unnamed }: VolumeInfo): string =>
  unnamed ? `${unnamed.path} of ${unnamed.task}` : name;

function whyAbsent(volume: VolumeInfo): string | null {
  const { copies, lostOn } = volume;
  const copy = copies.find(({ isUsed }) => isUsed);
  const what = describeVolume(volume);
  if (!copy || lostOn !== undefined) return `${what} is lost, and is waiting for a restore`;
  return copy.state === 'alive' || copy.state === 'suspect'
    ? null
    : `${what} is on ${copy.host}, whose state is ${copy.state}`;
}

export type AbsentVolume = VolumeInfo & { why: string };

/** Describes a volume whose host has failed to save it. */
export function unsavedVolume(state: State, name: string, error: string): AbsentVolume {
  const volume = volumeInfo(state, name);
  const advice = volume.unnamed ? `: if it is a cache, ${exclusionAdvice(state, name)}` : '';
  return { ...volume, why: `${describeVolume(volume)} is not saved (${error})${advice}` };
}

/** Lists the tasks that have a `before` or `after` command. `container` is absent unless the task runs. */
const tasksWithCommands = (state: State, { members }: BackupPlan) =>
  members.flatMap(({ service, settings: { before, after } }) =>
    ((before ?? after) === undefined ? [] : desiredSlots(state, service)).map((slot) => {
      const claim = onceHealthyClaim(state, slot);
      const [host, container] = [claim?.row.origin, claim?.body.container];
      return { service, volumes: slotVolumeNames(state, slot), host, container, before, after };
    }),
  );

const taskDownText = ({ name }: Service): string =>
  `a task of ${name} is not running and cannot run the commands of the backup`;

/** Without its commands, a volume could have an old dump. Any replica that mounts it can run them. */
function whyUnprepared(tasks: ReturnType<typeof tasksWithCommands>, volume: VolumeInfo): string | null {
  const users = tasks.filter(({ volumes }) => volumes.includes(volume.name));
  const down = users.find(({ service }) => !users.some((one) => one.service === service && one.container));
  if (!down) return null;
  return `${describeVolume(volume)} is not saved, since ${taskDownText(down.service)}`;
}

/** Lists the volumes that a backup cannot save now. It saves the others, and then fails. */
export function absentVolumes(
  state: State,
  plan: BackupPlan,
  { volumes } = backupContents(state, plan),
): AbsentVolume[] {
  const tasks = tasksWithCommands(state, plan);
  return volumes.flatMap((volume) => {
    const why = whyAbsent(volume) ?? whyUnprepared(tasks, volume);
    return why === null ? [] : { ...volume, why };
  });
}

/** Volumes of one host that a backup holds as of one moment. */
export interface BackupPart {
  host: HostId;
  volumes: string[];
  /** all its volumes are anonymous */
  isAnonymous: boolean;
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

/** Splits a backup into its parts, or returns an error message if it cannot be made now. */
export function backupParts(state: State, plan: BackupPlan): BackupPart[] | string {
  const contents = backupContents(state, plan);
  const { volumes, leftOut } = contents;
  if (plan.kind === 'volume' && volumes.length === 0)
    return `${plan.name} cannot be read, since ${leftOut[0]?.why ?? 'no service mounts it'}`;
  const parts = new Map<string, BackupPart>();
  const absent = absentVolumes(state, plan, contents).map(({ name }) => name);
  const present = volumes.filter(({ name }) => !absent.includes(name));
  for (const { name, copies, unnamed } of present) {
    const copy = copies.find(({ isUsed }) => isUsed)!;
    if (plan.isOfMesh && !isOperator(state, copy.hostId))
      return `${name} is on the worker ${copy.host}, which may not open the mesh's repository: give ${plan.name} its own \`backup\` in its compose file, or move the volume to an operator host`;
    if (`${plan.settings.to}/`.startsWith(`${name}/`))
      return `${name} contains the repository itself: exclude it, or choose another folder`;
    const standby = standbyFor(state, plan, name);
    const key = standby ? `${copy.hostId} ${standby.set}` : copy.hostId;
    const part = parts.get(key) ?? { host: copy.hostId, volumes: [], isAnonymous: true, commands: [] };
    if (standby) part.standby = { host: standby.host, waitMs: standby.waitMs };
    part.volumes.push(name);
    if (!unnamed) part.isAnonymous = false;
    parts.set(key, part);
  }
  for (const { service, host = '', container, volumes: mounted, before, after } of tasksWithCommands(
    state,
    plan,
  )) {
    const own = volumes.filter(({ name }) => mounted.includes(name));
    if (own.length > 0 && !(container && own.some((one) => present.includes(one)))) continue;
    const part = parts.get(host);
    if (!part || !container) return taskDownText(service);
    part.commands.push({ container, before, after });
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
