/** The note on a mount that a deploy takes away. The agent words it, and the command line asks with it at a terminal. */
import type { ServiceSpec } from '../contract/spec.ts';
import { cleanPath } from '../formats/folder.ts';

const KEPT = 'so it finds none of those files there. They are not deleted';

export const unmountedNote = (service: string, volume: string, target: string): string =>
  `${service} no longer mounts ${volume} at ${target}, ${KEPT}`;

export const isUnmountedNote = (note: string): boolean => note.endsWith(KEPT);

export function mountTargets({ TaskTemplate }: ServiceSpec): string[] {
  const mounts = (TaskTemplate.ContainerSpec['Mounts'] ?? []) as { Target: string }[];
  return mounts.map(({ Target }) => cleanPath(Target));
}
