/** Volumes of the built-in engine are folders. Its processes see the files of the host, so nothing is mounted. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ContainerPlan } from '../../../../protocol/base/engine.ts';
import { isFolder } from '../../../../protocol/base/formats/folder.ts';
import {
  isAnonymous,
  type Mount,
  plannedMounts,
} from '../../../../protocol/model/services/options/mounts.ts';
import type { StoredVolume } from '../contract.ts';
import { emptiness, ensureFolder, isMissing } from '../folders.ts';
import { missingPath } from '../missing-volume.ts';
import { useFolder } from '../replace-folder.ts';

/** Returns the folder of a volume. `.volumes` cannot clash with a container's folder, since no container's name begins with a dot. */
export const folderOf = (root: string, name: string): string =>
  isFolder(name) ? name : join(root, '.volumes', name);

/** Makes sure that the volumes and the sources of bind mounts exist. */
export function makeVolumes(root: string, plan: ContainerPlan): void {
  for (const { name, mayCreate, made } of plan.volumes ?? []) {
    if (made) throw new Error(`volume ${name} has a driver or options, which only Docker supports`);
    useFolder(folderOf(root, name));
    ensureFolder(folderOf(root, name), mayCreate, name);
  }
  for (const mount of plannedMounts(plan)) {
    if (isAnonymous(mount))
      throw new Error(`the volume at ${mount.Target} has no name, which only Docker allows`);
    if (mount.Type === 'bind' && isMissing(mount.Source)) throw new Error(missingPath(mount.Source));
  }
}

/** Finds the files of a volume, which is created if it does not exist. */
export function volumeFolder(root: string, name: string): string {
  const folder = folderOf(root, name);
  ensureFolder(folder, true, name);
  return folder;
}

/** Variables that name the folder behind each mount: `MOUNT_VAR_DATA` for `/var/data`. */
export const mountVariables = (root: string, plan: ContainerPlan): string[] =>
  plannedMounts(plan).flatMap((mount) =>
    mount.Type === 'tmpfs' ? [] : `${variableOf(mount.Target)}=${sourceOf(root, mount)}`,
  );

const sourceOf = (root: string, mount: Exclude<Mount, { Type: 'tmpfs' }>): string =>
  join(folderOf(root, mount.Source), (mount.Type === 'volume' && mount.VolumeOptions?.Subpath) || '');

const variableOf = (target: string): string =>
  `MOUNT_${target.replace(/^\W+|\W+$/g, '').replace(/\W+/g, '_')}`.toUpperCase();

export const listVolumes = (root: string, names: readonly string[]): StoredVolume[] =>
  names
    .filter((name) => existsSync(folderOf(root, name)))
    .map((name) => ({ name, bytes: null, ...emptiness(folderOf(root, name)) }));

/** Removes a volume. The folder of a bind mount stays, as shoal cannot know what else it contains. */
export function removeVolume(root: string, name: string): void {
  if (!isFolder(name)) rmSync(folderOf(root, name), { recursive: true, force: true });
}
