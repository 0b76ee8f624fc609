/** Remembers where removed services have their data, so that a later deploy finds it (rule D20). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath, isBindPath, isPathWithin } from '../../base/formats/folder.ts';
import { digestOf, imageRepository } from '../../base/formats/image-name.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { loadObject, saveObject } from '../objects/store.ts';
import { type RemovedFolder, removedFoldersType } from '../objects/types/removed-folders.ts';
import { serviceNamed } from '../services/find.ts';
import { isImageOfTag, specImage } from '../services/image.ts';
import { checkedMountsOf } from '../services/options/mounts.ts';
import { isGlobal, isOneOff } from '../services/read.ts';
import { unlistedDataPaths } from './folders.ts';
import { volumeExists, volumeHome } from './home.ts';
import { multiHostSourcesOf, replicaVolumeName, volumeSources, writtenSourcesOf } from './of-slot.ts';

const NAME = 'all';
const MAX_REMEMBERED = 100;

export const removedFolders = (state: State): RemovedFolder[] =>
  loadObject(state, removedFoldersType, NAME) ?? [];

/** `path` is the folder or volume, and `target` its place in the container. */
export const writableMountsOf = ({ TaskTemplate }: ServiceSpec): { path: string; target: string }[] =>
  checkedMountsOf(TaskTemplate).flatMap((mount) =>
    mount.Type === 'tmpfs' || mount.ReadOnly ? [] : { path: mount.Source, target: cleanPath(mount.Target) },
  );

/** Lists the folders and volumes to which a service may write its data. */
export function writtenMountsOf(spec: ServiceSpec): { path: string; target: string }[] {
  const paths = [...writtenSourcesOf(spec), ...unlistedDataPaths(spec)];
  return writableMountsOf(spec).filter(({ path }) => paths.includes(path));
}

/** The mesh has no record of a volume that several hosts write at once. */
export const mayHaveData = (state: State, spec: ServiceSpec, source: string): boolean =>
  volumeExists(state, replicaVolumeName(source, 1)) || multiHostSourcesOf(spec).includes(source);

/** Finds the digest of this tag with which a removed service has last written the data of a new one. */
export function digestBeforeRemoval(state: State, spec: ServiceSpec, tag: string): string | null {
  const paths = writtenMountsOf(spec).map(({ path }) => path);
  const last = removedFolders(state).findLast(
    ({ path, image }) =>
      paths.includes(path) && image && isImageOfTag(image, tag) && mayHaveData(state, spec, path),
  );
  if (!last?.image) return null;
  const isTakenOver = [...state.services.values()].some(
    (one) => isImageOfTag(specImage(one.spec), tag) && writtenSourcesOf(one.spec).includes(last.path),
  );
  return isTakenOver ? null : digestOf(last.image);
}

/** `written` means `path` now. When its service was removed, it meant `old`, whose data was on `home`. */
interface FormerFolder {
  written: string;
  path: string;
  old: string;
  home: HostId;
}

/** Finds the relative paths of a new service that meant a folder of another checkout before its removal. */
export function formerFoldersOf(
  state: State,
  spec: ServiceSpec,
  stack: string | null | undefined,
  checkout: Record<string, string> = {},
): FormerFolder[] {
  if (serviceNamed(state, spec.Name)) return [];
  return writtenMountsOf(spec).flatMap(({ path, target }) => {
    const written = checkout[path];
    if (written === undefined || isBindPath(written)) return [];
    const old = removedFolders(state)
      .filter((one) => one.stack === stack)
      .findLast((one) => one.path === path || (one.service === spec.Name && one.target === target))?.path;
    const tail = cleanPath(written.replace(/^~/, ''));
    // Another folder of this checkout comes from an edit, such as of `./old/data` to `./data`.
    if (!old?.endsWith(tail) || isPathWithin(old, path.slice(0, -tail.length))) return [];
    const home = volumeExists(state, old) ? volumeHome(state, old) : null;
    return home === null ? [] : { written, path, old, home };
  });
}

/**
 * Finds what a new service wrote before its removal, at the paths that it writes now. Under another name, it
 * is taken for the last removed service of its stack and image, unless that one or a user of its
 * data stays.
 */
export function lastWrittenBy(
  remembered: readonly RemovedFolder[],
  spec: ServiceSpec,
  remaining: readonly ServiceSpec[],
): RemovedFolder[] {
  if (isGlobal(spec) || isOneOff({ spec })) return [];
  const stack = spec.Labels?.[STACK_LABEL] ?? null;
  const others = remaining.filter(({ Name }) => Name !== spec.Name);
  const mayBeRenamed = ({ service, program, path }: RemovedFolder): boolean =>
    stack !== null &&
    program === imageRepository(specImage(spec)) &&
    others.every((one) => one.Name !== service && !volumeSources(one).includes(path));
  return writtenMountsOf(spec).flatMap(({ target }) => {
    const atTarget = remembered.filter((one) => one.stack === stack && one.target === target);
    const last = atTarget.findLast(({ service }) => service === spec.Name) ?? atTarget.findLast(mayBeRenamed);
    return atTarget.filter(({ service }) => service === last?.service);
  });
}

/**
 * Replaces what was known about the mounts of these services. A record passes to the service of `created`
 * that succeeds its own, since it would otherwise outlast that service's later switches.
 */
export function rememberRemovedFolders(
  state: State,
  folders: readonly RemovedFolder[],
  created: readonly ServiceSpec[] = [],
  remaining: readonly ServiceSpec[] = [],
): void {
  const isOutdated = (old: RemovedFolder): boolean =>
    folders.some((one) => (['stack', 'service', 'target'] as const).every((key) => one[key] === old[key]));
  let all = [...removedFolders(state).filter((old) => !isOutdated(old)), ...folders].slice(-MAX_REMEMBERED);
  for (const spec of created) {
    const inherited = lastWrittenBy(all, spec, remaining);
    all = all.map((one) => (inherited.includes(one) ? { ...one, service: spec.Name } : one));
  }
  storeRemovedFolders(state, all);
}

export function storeRemovedFolders(state: State, all: readonly RemovedFolder[]): void {
  if (sameValue(all, removedFolders(state))) return;
  // A full row loses its oldest folders.
  for (const at of all.keys()) if (saveObject(state, removedFoldersType, NAME, all.slice(at)) === null) break;
}
