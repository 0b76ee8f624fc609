import { integer } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const cpuShares = created('HostConfig.CpuShares', integer(), 'cpu_shares', { reach: 'stack' });
