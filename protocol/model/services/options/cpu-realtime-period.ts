import { integer } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const cpuRealtimePeriodOption = labelOption(
  'HostConfig.CpuRealtimePeriod',
  integer(),
  'cpu_rt_period',
);
