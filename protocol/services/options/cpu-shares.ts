import { integer } from '../../wire/shape.ts';
import { created } from './created.ts';

export const cpuShares = created('HostConfig.CpuShares', integer(), 'cpu_shares', { reach: 'stack' });
