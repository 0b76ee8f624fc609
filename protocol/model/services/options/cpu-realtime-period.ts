import { integer } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const cpuRealtimePeriod = created('HostConfig.CpuRealtimePeriod', integer(), 'cpu_rt_period');
