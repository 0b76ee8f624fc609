import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { CREATE_LABEL } from '../../../base/formats/labels.ts';
import { text } from '../../../base/wire/shape.ts';
import { created, createParts } from './created.ts';

export const runtime = created('HostConfig.Runtime', text(200), 'runtime', {
  requirements: (name) => [`runtime:${name}`],
});

export function hasOwnRuntime({ TaskTemplate }: ServiceSpec): boolean {
  const parts = createParts(TaskTemplate.ContainerSpec.Labels?.[CREATE_LABEL]);
  return Object(parts?.['HostConfig'])['Runtime'] !== undefined;
}
