/**
 * Gives relative bind mounts the paths that they have on the hosts, if the stack came from another checkout
 * (rule D6).
 */

import { resolve } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { MountDraft, ProjectDraft, VolumeDraft } from '../draft.ts';
import { builtImage } from './builds.ts';
import { isBindVolume } from './volumes.ts';

export interface RelativeMount {
  /** full name of the service */
  service: string;
  image: string;
  isBuilt: boolean;
  /** the path as the file has it, and the absolute one on this machine */
  written: string;
  path: string;
  mount: MountDraft;
  /** the volume whose `device` is that path, if this is not a bind mount */
  volume: VolumeDraft | undefined;
}

/** Includes the services of profiles that are not chosen, and the mounts that will be copied to the hosts. */
export function findRelativeMounts(project: ProjectDraft, stack: string): RelativeMount[] {
  return [...project.services, ...(project.unchosenDrafts ?? [])].flatMap(([name, draft]) => {
    const { image = builtImage(stack, name), build, volumes = [] } = draft;
    const about = { service: `${stack}_${name}`, image, isBuilt: build !== undefined };
    return volumes.flatMap((mount) => {
      const volume = mount.type === 'volume' ? project.volumes?.get(mount.source) : undefined;
      const device = volume && isBindVolume(volume) ? volume.options?.get('device') : undefined;
      const written = mount.type === 'bind' ? mount.source : device;
      if (!written?.startsWith('.')) return [];
      return { ...about, mount, volume, written, path: resolve((volume ?? mount).folder, written) };
    });
  });
}

/** Runs after the steps that look at the files of this machine. */
export function useHostPaths(
  project: ProjectDraft,
  mounts: RelativeMount[],
  onHost: (path: string) => string,
) {
  for (const { mount, volume, path } of mounts) {
    if (volume) volume.options = new Map(volume.options).set('device', onHost(path));
    else mount.source = onHost(path);
  }
  const source = (path: string): string => (mounts.some((one) => one.path === path) ? onHost(path) : path);
  for (const draft of project.services.values()) {
    const read: unknown = tryOr(null, () => JSON.parse(draft.readsFolders ?? ''));
    if (Array.isArray(read)) draft.readsFolders = JSON.stringify(read.map(source).sort());
  }
}
