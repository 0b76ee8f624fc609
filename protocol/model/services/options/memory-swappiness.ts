import { integer } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const memorySwappinessOption = createLabelOption(
  'HostConfig.MemorySwappiness',
  integer(0, 100),
  'mem_swappiness',
  {
    reach: 'stack',
  },
);
