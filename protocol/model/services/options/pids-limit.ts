import { integer } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const pidsLimitOption: SpecOption<number> = {
  key: 'TaskTemplate.Resources.Limits.Pids',
  check: integer(),
  toDocker: (PidsLimit) => ({ HostConfig: { PidsLimit } }),
  name: 'pids',
  reach: 'stack',
};
