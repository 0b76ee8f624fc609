import { integer } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const cpuSharesOption = labelOption('HostConfig.CpuShares', integer(), 'cpu_shares', {
  reach: 'stack',
});
