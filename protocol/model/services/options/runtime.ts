import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { CREATE_OPTIONS_LABEL } from '../../../base/formats/labels.ts';
import { text } from '../../../base/wire/shape.ts';
import { createLabelOption, parseCreateLabel } from './created.ts';

export const runtimeOption = createLabelOption('HostConfig.Runtime', text(200), 'runtime', {
  requirements: (name) => [`runtime:${name}`],
});

export function hasCustomRuntime({ TaskTemplate }: ServiceSpec): boolean {
  const parts = parseCreateLabel(TaskTemplate.ContainerSpec.Labels?.[CREATE_OPTIONS_LABEL]);
  return Object(parts?.['HostConfig'])['Runtime'] !== undefined;
}
