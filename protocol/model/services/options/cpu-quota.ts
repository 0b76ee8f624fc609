import { integer } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

/** Microseconds of each `CpuPeriod`. */
export const cpuQuotaOption = labelOption('HostConfig.CpuQuota', integer(-1), 'cpu_quota', {
  reach: 'stack',
});
