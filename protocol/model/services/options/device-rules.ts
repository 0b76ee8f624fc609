import { list, matching } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

const rule = matching(100, /^[acb] (\d+|\*):(\d+|\*) [rwm]{1,3}$/, "a rule such as 'c 1:3 mr'");

export const deviceRulesOption = createLabelOption(
  'HostConfig.DeviceCgroupRules',
  list(rule),
  'device_cgroup_rules',
);
