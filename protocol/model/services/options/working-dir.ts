import { text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const workingDirOption: SpecOption<string> = {
  key: 'TaskTemplate.ContainerSpec.Dir',
  check: text(4096),
  toDocker: (WorkingDir) => ({ WorkingDir }),
  reach: 'stack',
};
