import { PRIVILEGED_LABEL } from '../../../base/formats/labels.ts';
import { oneOf } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const privilegedOption: SpecOption<'true' | 'false'> = {
  key: `TaskTemplate.ContainerSpec.Labels.${PRIVILEGED_LABEL}`,
  check: oneOf('true', 'false'),
  toDocker: (value) => ({ HostConfig: { Privileged: value === 'true' } }),
  name: 'privileged',
  reach: { of: (value) => (value === 'false' ? 'stack' : 'host') },
};
