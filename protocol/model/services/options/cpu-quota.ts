import { integer } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

/** Microseconds of each `CpuPeriod`. */
export const cpuQuotaOption = createLabelOption('HostConfig.CpuQuota', integer(-1), 'cpu_quota', {
  reach: 'stack',
});
