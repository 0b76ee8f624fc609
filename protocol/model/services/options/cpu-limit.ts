import { integer } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const cpuLimitOption: SpecOption<number> = {
  key: 'TaskTemplate.Resources.Limits.NanoCPUs',
  check: integer(),
  toDocker: (NanoCpus) => ({ HostConfig: { NanoCpus } }),
  reach: 'stack',
};
