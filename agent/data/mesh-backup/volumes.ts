/** Finds out what a restore has to do about the volumes of a backup. Pure. */

import type { StateBackup } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { isBindPath, isPathWithin, isRemoteVolumeDriver } from '../../../protocol/base/formats/folder.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { fillSlotTemplate, hasTemplate } from '../../../protocol/base/formats/templates.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { isSystemPathOf } from '../../../protocol/model/services/data-folders.ts';
import { isGlobal } from '../../../protocol/model/services/parts.ts';
import { sharedFoldersOf } from '../../../protocol/model/services/shared-folders.ts';
import { type CurrentHost, findCurrentHost, type RestoreChange, type RestorePolicy } from './change.ts';
import type { ParsedStateBackup } from './request.ts';

/**
 * Lists the named volumes and writable bind mounts. The specification is not checked yet, so any part may be
 * missing.
 */
function mountsOf(
  spec: ServiceSpec,
): { source: string; isRemote: boolean; isWritten: boolean; isDeclared: boolean }[] {
  const mounts: unknown = spec.TaskTemplate?.ContainerSpec?.['Mounts'];
  return (Array.isArray(mounts) ? mounts : []).flatMap((mount) => {
    const source = typeof mount?.Source === 'string' ? mount.Source : '';
    if (source === '' || (mount.Type !== 'volume' && (mount.ReadOnly || isSystemPathOf(spec, source))))
      return [];
    const driver = mount.VolumeOptions?.DriverConfig;
    const stack = spec.Labels?.[STACK_LABEL];
    const isDeclared = source.startsWith(`${stack}_`) || mount.VolumeOptions?.Labels?.[STACK_LABEL] === stack;
    return {
      source,
      isWritten: !mount.ReadOnly,
      isDeclared,
      isRemote: isRemoteVolumeDriver(driver?.Name || 'local', driver?.Options?.type),
    };
  });
}

const dataOf = (spec: ServiceSpec): string[] => mountsOf(spec).map(({ source }) => source);

/** Names the volumes that a service loses when it returns to its saved specification (rule D20). */
export function droppedVolumesNote(held: ServiceSpec, saved: ServiceSpec): string | null {
  const left = dataOf(held).filter((source) => !dataOf(saved).includes(source));
  return left.length > 0
    ? `the restored service no longer mounts ${left.join(', ')}, where its latest data remains`
    : null;
}

const isOfSource = (source: string, volume: string): boolean =>
  hasTemplate(source)
    ? (volume.match(/\d+/g) ?? []).some((slot) => fillSlotTemplate(source, slot) === volume)
    : volume === source || volume.replace(/\.\d+$/, '') === source;

/**
 * Returns the first of `volumes` that the service mounts. Each replica has its own volume: `data`, `data.2`
 * ...
 */
export const firstMountedVolume = (spec: ServiceSpec, volumes: Iterable<string>): string | undefined => {
  const sources = dataOf(spec);
  return [...volumes].find((name) => sources.some((source) => isOfSource(source, name)));
};

const declaresVolume = (spec: ServiceSpec, volume: string): boolean =>
  mountsOf(spec).some(({ source, isDeclared }) => isDeclared && isOfSource(source, volume));

export const writesVolume = (spec: ServiceSpec, volume: string): boolean =>
  mountsOf(spec).some(({ source, isWritten }) => isWritten && isOfSource(source, volume));

/** A folder inside a bind mount counts too. */
export const writesInto = (spec: ServiceSpec, volume: string): boolean =>
  writesVolume(spec, volume) ||
  (isBindPath(volume) &&
    mountsOf(spec).some(({ source, isWritten }) => isWritten && isPathWithin(source, volume)));

export const writesFileServer = (spec: ServiceSpec): boolean =>
  mountsOf(spec).some(
    ({ source, isWritten, isRemote }) => isWritten && (isRemote || sharedFoldersOf(spec).includes(source)),
  );

/** True for an external volume that these services only read, or that one of `others` declares (rule D35). */
export function isBorrowedVolume(
  { services }: ParsedStateBackup,
  volume: string,
  others: readonly ServiceSpec[] = [],
): boolean {
  if (volume.startsWith('/') || services.some(({ spec }) => declaresVolume(spec, volume))) return false;
  return (
    others.some((spec) => declaresVolume(spec, volume)) ||
    !services.some(({ spec }) => writesVolume(spec, volume))
  );
}

export type SavedVolumeRecord = NonNullable<ParsedStateBackup['volumes']>[number] & { isGlobal?: boolean };

/**
 * Lists the volumes whose files were on the hosts. Volumes on a file server are left out, since they were not
 * lost with the hosts. The backup has no entry for the volumes of a global service, which have no single
 * host, so they are added here.
 */
export function savedVolumeRecords({ services, volumes = [] }: ParsedStateBackup): SavedVolumeRecord[] {
  const specs = services.map(({ spec }) => spec);
  const remote = specs.flatMap(mountsOf).filter(({ isRemote }) => isRemote);
  const global = new Set(
    specs
      .filter(isGlobal)
      .flatMap(dataOf)
      .map((source) => fillSlotTemplate(source, '1')),
  );
  return [
    ...volumes.filter(({ name }) => !global.has(name)),
    ...[...global].map((name) => ({
      name,
      host: '',
      hostName: '',
      isShared: false,
      stamp: 0,
      isGlobal: true,
    })),
  ].filter(({ name }) => !remote.some(({ source }) => isOfSource(source, name)));
}

/**
 * `create` means that the agent is to look for the files, and `update` that it is to record their host.
 * `isWanted`: a service with this volume is restored.
 */
export function planVolumeRecordRestore(
  saved: SavedVolumeRecord,
  held: Pick<StateBackup, 'volumes'>,
  present: readonly CurrentHost[],
  { isSameMesh }: RestorePolicy,
  isWanted: boolean,
): Omit<RestoreChange, 'at'> {
  const { name, stamp } = saved;
  const change = { type: 'volume' as const, name, differs: [], detail: null };
  const now = held.volumes?.find((volume) => volume.name === name);
  const found = findCurrentHost(present, { id: saved.host, name: saved.hostName });
  if (!now && isSameMesh && !isWanted)
    return saved.isGlobal ? { ...change, action: 'same' } : { ...change, action: 'newer', detail: 'deleted' };
  if (!now || now.isLost || saved.isGlobal)
    return { ...change, action: 'create', ...(found && { host: found.id }) };
  if (!isSameMesh && now.beganEmpty && !saved.isLost) {
    const detail = `a deploy has created it empty on ${now.hostName}: run \`${shoalCommand('volume', 'restore', name)} < FILE\`, or \`${shoalCommand('volume', 'use', name, now.hostName)}\` to keep its current files`;
    return { ...change, action: 'impossible', detail };
  }
  // `volume restore` ran before this restore, and could not know that the replicas share this volume.
  if (!isSameMesh && isWanted && saved.isShared && !now.isShared)
    return { ...change, action: 'update', differs: ['sharing'], host: now.host };
  if (now.host === saved.host) return { ...change, action: 'same' };
  if (!isSameMesh || saved.isLost) return { ...change, action: 'same', detail: `on ${now.hostName}` };
  if (found && now.stamp < stamp) return { ...change, action: 'update', differs: ['host'], host: found.id };
  // Not even --overwrite goes back to the former copy, which lacks all later writes.
  const detail = `its data is on ${now.hostName} now, and stays there: to switch to an older copy, run \`shoal volume use\``;
  return { ...change, action: 'newer', differs: ['host'], detail };
}

/**
 * Returns the service at position `at`, and the services to create that share a volume with it. They are
 * created together: otherwise the first service's replicas would each get their own volume.
 */
export const withVolumeSharers = (
  { services }: ParsedStateBackup,
  at: number,
  changes: readonly RestoreChange[],
): ServiceSpec[] => {
  const { spec } = services[at]!;
  const sources = dataOf(spec);
  const sharers = changes
    .filter((change) => change.type === 'service' && change.action === 'create' && change.at !== at)
    .map((change) => services[change.at]!.spec)
    .filter((other) => dataOf(other).some((source) => sources.includes(source)));
  return [spec, ...sharers];
};
