import { text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const containerUserOption: SpecOption<string> = {
  key: 'TaskTemplate.ContainerSpec.User',
  check: text(),
  toDocker: (User) => ({ User }),
  reach: 'stack',
};
