import { flag } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const initOption: SpecOption<boolean> = {
  key: 'TaskTemplate.ContainerSpec.Init',
  check: flag,
  toDocker: (Init) => ({ HostConfig: { Init } }),
  reach: 'stack',
};
