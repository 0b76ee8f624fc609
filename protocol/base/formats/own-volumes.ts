/** Distinguishes the named volumes that a project declares from those that it only uses. */
import type { ServiceSpec } from '../contract/spec.ts';
import { EXTERNAL_VOLUMES_LABEL } from './labels.ts';

/** Leaves out `external` volumes, anonymous volumes and bind mounts. */
export function declaredVolumeNames({ Labels, TaskTemplate }: ServiceSpec): string[] {
  const external = Labels?.[EXTERNAL_VOLUMES_LABEL]?.split(',') ?? [];
  const mounts = (TaskTemplate.ContainerSpec['Mounts'] ?? []) as { Type?: string; Source?: string }[];
  return mounts.flatMap(({ Type, Source }) =>
    Type === 'volume' && Source && !external.includes(Source) ? Source : [],
  );
}
