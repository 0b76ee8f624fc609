import { flag } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const openStdin: Option<boolean> = {
  key: 'TaskTemplate.ContainerSpec.OpenStdin',
  check: flag,
  toDocker: (OpenStdin) => ({ OpenStdin }),
  needs: 'stdin_open',
  reach: 'stack',
};
