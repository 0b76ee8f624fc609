import type { ContainerPlan } from '../../base/engine.ts';

/** Names of the volumes that a container mounts for writing. */
export function volumesWrittenByPlan({ volumes = [], options }: ContainerPlan): string[] {
  const mounts = options.HostConfig?.['Mounts'];
  const isRead = (name: string): boolean =>
    Array.isArray(mounts) && mounts.some(({ Source, ReadOnly }) => Source === name && ReadOnly);
  return volumes.flatMap(({ name }) => (isRead(name) ? [] : name));
}
