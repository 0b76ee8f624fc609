import { text } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const cgroupParentOption = createLabelOption('HostConfig.CgroupParent', text(), 'cgroup_parent');
