import { flag } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const readOnlyRootfsOption: SpecOption<boolean> = {
  key: 'TaskTemplate.ContainerSpec.ReadOnly',
  check: flag,
  toDocker: (ReadonlyRootfs) => ({ HostConfig: { ReadonlyRootfs } }),
  name: 'read_only',
  reach: 'stack',
};
