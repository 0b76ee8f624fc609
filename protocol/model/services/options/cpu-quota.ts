import { integer } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

/** Microseconds of each `CpuPeriod`. */
export const cpuQuota = created('HostConfig.CpuQuota', integer(-1), 'cpu_quota', { reach: 'stack' });
