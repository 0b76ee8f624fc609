import { flag } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const ttyOption: SpecOption<boolean> = {
  key: 'TaskTemplate.ContainerSpec.TTY',
  check: flag,
  toDocker: (Tty) => ({ Tty }),
  name: 'tty',
  reach: 'stack',
};
