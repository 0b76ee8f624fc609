import { integer } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const cpuPeriod = created('HostConfig.CpuPeriod', integer(), 'cpu_period', { reach: 'stack' });
