import { flag } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const readOnly: Option<boolean> = {
  key: 'TaskTemplate.ContainerSpec.ReadOnly',
  check: flag,
  toDocker: (ReadonlyRootfs) => ({ HostConfig: { ReadonlyRootfs } }),
  needs: 'read_only',
  reach: 'stack',
};
