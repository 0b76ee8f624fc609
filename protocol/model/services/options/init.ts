import { flag } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const init: Option<boolean> = {
  key: 'TaskTemplate.ContainerSpec.Init',
  check: flag,
  toDocker: (Init) => ({ HostConfig: { Init } }),
  reach: 'stack',
};
