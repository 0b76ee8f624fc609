import { nanosToMs } from '../../../base/time.ts';
import { integer } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/**
 * The agent waits this long when it stops a container. The engine gets the value too, for the containers that
 * it stops itself at a shutdown of the host.
 */
export const stopGraceOption: SpecOption<number> = {
  key: 'TaskTemplate.ContainerSpec.StopGracePeriod',
  check: integer(),
  // Docker takes whole seconds.
  toDocker: (nanos) => ({ StopTimeout: Math.ceil(nanosToMs(nanos) / 1000) }),
  reach: 'stack',
};
