import { text } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const cgroupParent = created('HostConfig.CgroupParent', text(), 'cgroup_parent');
