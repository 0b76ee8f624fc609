import { oneOf } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const cgroupNamespaceOption = createLabelOption(
  'HostConfig.CgroupnsMode',
  oneOf('host', 'private'),
  'cgroup',
  {
    reach: { of: (mode) => (mode === 'private' ? 'stack' : 'host') },
  },
);
