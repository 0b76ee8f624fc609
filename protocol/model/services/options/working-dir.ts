import { text } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const workingDir: Option<string> = {
  key: 'TaskTemplate.ContainerSpec.Dir',
  check: text(4096),
  toDocker: (WorkingDir) => ({ WorkingDir }),
  reach: 'stack',
};
