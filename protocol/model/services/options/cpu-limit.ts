import { integer } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const cpuLimit: Option<number> = {
  key: 'TaskTemplate.Resources.Limits.NanoCPUs',
  check: integer(),
  toDocker: (NanoCpus) => ({ HostConfig: { NanoCpus } }),
  reach: 'stack',
};
