import { flag } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const openStdinOption: SpecOption<boolean> = {
  key: 'TaskTemplate.ContainerSpec.OpenStdin',
  check: flag,
  toDocker: (OpenStdin) => ({ OpenStdin }),
  name: 'stdin_open',
  reach: 'stack',
};
