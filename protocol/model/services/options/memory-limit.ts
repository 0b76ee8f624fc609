import { integer } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const memoryLimit: Option<number> = {
  key: 'TaskTemplate.Resources.Limits.MemoryBytes',
  check: integer(),
  toDocker: (Memory) => ({ HostConfig: { Memory } }),
  reach: 'stack',
};
