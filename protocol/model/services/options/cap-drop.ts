import { list, text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const capDropOption: SpecOption<string[]> = {
  key: 'TaskTemplate.ContainerSpec.CapabilityDrop',
  check: list(text(40)),
  toDocker: (CapDrop) => ({ HostConfig: { CapDrop } }),
  name: 'cap_drop',
  reach: 'stack',
};
