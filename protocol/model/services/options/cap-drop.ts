import { list, text } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const capDrop: Option<string[]> = {
  key: 'TaskTemplate.ContainerSpec.CapabilityDrop',
  check: list(text(40)),
  toDocker: (CapDrop) => ({ HostConfig: { CapDrop } }),
  needs: 'cap_drop',
  reach: 'stack',
};
