import { integer } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const memoryLimitOption: SpecOption<number> = {
  key: 'TaskTemplate.Resources.Limits.MemoryBytes',
  check: integer(),
  toDocker: (Memory) => ({ HostConfig: { Memory } }),
  reach: 'stack',
};
