import { list, text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const groupAddOption: SpecOption<string[]> = {
  key: 'TaskTemplate.ContainerSpec.Groups',
  check: list(text()),
  toDocker: (GroupAdd) => ({ HostConfig: { GroupAdd } }),
  name: 'group_add',
  reach: 'stack',
};
