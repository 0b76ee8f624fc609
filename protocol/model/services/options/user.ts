import { text } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const user: Option<string> = {
  key: 'TaskTemplate.ContainerSpec.User',
  check: text(),
  toDocker: (User) => ({ User }),
  reach: 'stack',
};
