import { integer } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const cpuRealtimePeriodOption = createLabelOption(
  'HostConfig.CpuRealtimePeriod',
  integer(),
  'cpu_rt_period',
);
