import { integer } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const cpuSharesOption = createLabelOption('HostConfig.CpuShares', integer(), 'cpu_shares', {
  reach: 'stack',
});
