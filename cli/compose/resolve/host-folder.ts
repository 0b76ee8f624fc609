/** Gives relative bind mounts the paths that they have on the hosts, if the stack came from another checkout (rule D6). */
import { resolve } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { MountDraft, ProjectDraft } from '../draft.ts';
import { builtImage } from './builds.ts';

export interface RelativeMount {
  /** full name of the service */
  service: string;
  image: string;
  isBuilt: boolean;
  /** the path as the file has it, and the absolute one on this machine */
  written: string;
  path: string;
  mount: MountDraft;
}

/** Includes the services of profiles that are not chosen, and the mounts that will travel as copies. */
export function findRelativeMounts(project: ProjectDraft, stack: string): RelativeMount[] {
  return [...project.services, ...(project.unchosenDrafts ?? [])].flatMap(([name, draft]) => {
    const { image = builtImage(stack, name), build, volumes = [] } = draft;
    const about = { service: `${stack}_${name}`, image, isBuilt: build !== undefined };
    return volumes
      .filter(({ type, source }) => type === 'bind' && source.startsWith('.'))
      .map((mount) => ({
        ...about,
        mount,
        written: mount.source,
        path: resolve(mount.folder, mount.source),
      }));
  });
}

/** Runs after the steps that look at the files of this machine. */
export function useHostPaths(
  project: ProjectDraft,
  mounts: RelativeMount[],
  onHost: (path: string) => string,
) {
  for (const { mount, path } of mounts) mount.source = onHost(path);
  const source = (path: string): string => mounts.find((one) => one.path === path)?.mount.source ?? path;
  for (const draft of project.services.values()) {
    const read: unknown = tryOr(null, () => JSON.parse(draft.readsFolders ?? ''));
    if (Array.isArray(read)) draft.readsFolders = JSON.stringify(read.map(source).sort());
  }
}
