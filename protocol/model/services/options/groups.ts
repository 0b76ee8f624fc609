import { list, text } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const groups: Option<string[]> = {
  key: 'TaskTemplate.ContainerSpec.Groups',
  check: list(text()),
  toDocker: (GroupAdd) => ({ HostConfig: { GroupAdd } }),
  needs: 'group_add',
  reach: 'stack',
};
