import { oneOf } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const cgroupNamespaceOption = labelOption(
  'HostConfig.CgroupnsMode',
  oneOf('host', 'private'),
  'cgroup',
  {
    reach: { of: (mode) => (mode === 'private' ? 'stack' : 'host') },
  },
);
