import { flag } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const tty: Option<boolean> = {
  key: 'TaskTemplate.ContainerSpec.TTY',
  check: flag,
  toDocker: (Tty) => ({ Tty }),
  needs: 'tty',
  reach: 'stack',
};
