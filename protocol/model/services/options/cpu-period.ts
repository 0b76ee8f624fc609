import { integer } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const cpuPeriodOption = labelOption('HostConfig.CpuPeriod', integer(), 'cpu_period', {
  reach: 'stack',
});
