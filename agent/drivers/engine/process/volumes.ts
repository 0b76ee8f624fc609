/**
 * Volumes of the built-in engine are folders. Its processes see the files of the host, so nothing is mounted.
 */

import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ContainerPlan } from '../../../../protocol/base/engine.ts';
import { isBindPath } from '../../../../protocol/base/formats/folder.ts';
import {
  isAnonymousMount,
  mountsOfPlan,
  type SpecMount,
} from '../../../../protocol/model/services/options/mounts.ts';
import type { StoredVolume } from '../contract.ts';
import { emptyFolderFlag, ensureBindFolder, isPathMissing } from '../folders.ts';
import { missingPathError } from '../missing-volume.ts';
import { createParentFolders, type ParentFolders } from '../parents.ts';
import { prepareVolumeFolder } from '../replace-folder.ts';

/**
 * Returns the folder of a volume. `.volumes` cannot clash with a container's folder, since no container's
 * name begins with a dot.
 */
export const processVolumePath = (root: string, name: string): string =>
  isBindPath(name) ? name : join(root, '.volumes', name);

/** Makes sure that the volumes and the sources of bind mounts exist. */
export function ensureProcessVolumes(root: string, plan: ContainerPlan): void {
  for (const { name, mayCreate, made } of plan.volumes ?? []) {
    if (made) throw new Error(`volume ${name} has a driver or options, which only Docker supports`);
    prepareVolumeFolder(processVolumePath(root, name));
    ensureBindFolder(processVolumePath(root, name), mayCreate, name);
  }
  for (const mount of mountsOfPlan(plan)) {
    if (isAnonymousMount(mount))
      throw new Error(`the volume at ${mount.Target} has no name, which only Docker allows`);
    if (mount.Type === 'bind' && isPathMissing(mount.Source)) throw new Error(missingPathError(mount.Source));
  }
}

/** Finds the files of a volume, which is created if it does not exist. */
export function ensureVolumeFolder(root: string, name: string, parents?: ParentFolders): string {
  const folder = processVolumePath(root, name);
  if (isBindPath(name)) createParentFolders(name, parents);
  ensureBindFolder(folder, true, name);
  return folder;
}

/** Variables that name the folder behind each mount: `MOUNT_VAR_DATA` for `/var/data`. */
export const mountEnvVariables = (root: string, plan: ContainerPlan): string[] =>
  mountsOfPlan(plan).flatMap((mount) =>
    mount.Type === 'tmpfs' ? [] : `${variableOf(mount.Target)}=${sourceOf(root, mount)}`,
  );

const sourceOf = (root: string, mount: Exclude<SpecMount, { Type: 'tmpfs' }>): string =>
  join(
    processVolumePath(root, mount.Source),
    (mount.Type === 'volume' && mount.VolumeOptions?.Subpath) || '',
  );

const variableOf = (target: string): string =>
  `MOUNT_${target.replace(/^\W+|\W+$/g, '').replace(/\W+/g, '_')}`.toUpperCase();

export const listProcessVolumes = (root: string, names: readonly string[]): StoredVolume[] =>
  names
    .filter((name) => existsSync(processVolumePath(root, name)))
    .map((name) => ({ name, bytes: null, ...emptyFolderFlag(processVolumePath(root, name)) }));

/** Removes a volume. The folder of a bind mount stays, as shoal cannot know what else it contains. */
export function removeProcessVolume(root: string, name: string): void {
  if (!isBindPath(name)) rmSync(processVolumePath(root, name), { recursive: true, force: true });
}
