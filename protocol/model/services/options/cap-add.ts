import { list, text } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const capAdd: Option<string[]> = {
  key: 'TaskTemplate.ContainerSpec.CapabilityAdd',
  check: list(text(40)),
  toDocker: (CapAdd) => ({ HostConfig: { CapAdd } }),
  needs: 'cap_add',
};
