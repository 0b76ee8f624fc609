import { text } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const cgroupParentOption = labelOption('HostConfig.CgroupParent', text(), 'cgroup_parent');
