import { PID_MODE_LABEL } from '../../../base/formats/labels.ts';
import { oneOf } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/** Lets the container see all processes of its host, as monitoring agents need. */
export const pidModeOption: SpecOption<'host'> = {
  key: `TaskTemplate.ContainerSpec.Labels.${PID_MODE_LABEL}`,
  check: oneOf('host'),
  toDocker: (PidMode) => ({ HostConfig: { PidMode } }),
  name: 'pid',
};
