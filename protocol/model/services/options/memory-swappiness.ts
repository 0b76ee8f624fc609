import { integer } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const memorySwappinessOption = labelOption(
  'HostConfig.MemorySwappiness',
  integer(0, 100),
  'mem_swappiness',
  {
    reach: 'stack',
  },
);
