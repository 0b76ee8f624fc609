import { oneOf } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const cgroupNamespace = created('HostConfig.CgroupnsMode', oneOf('host', 'private'), 'cgroup', {
  reach: { of: (mode) => (mode === 'private' ? 'stack' : 'host') },
});
