import { integer } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const cpuPeriodOption = createLabelOption('HostConfig.CpuPeriod', integer(), 'cpu_period', {
  reach: 'stack',
});
