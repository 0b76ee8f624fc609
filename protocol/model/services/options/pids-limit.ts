import { integer } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const pidsLimit: Option<number> = {
  key: 'TaskTemplate.Resources.Limits.Pids',
  check: integer(),
  toDocker: (PidsLimit) => ({ HostConfig: { PidsLimit } }),
  needs: 'pids',
  reach: 'stack',
};
