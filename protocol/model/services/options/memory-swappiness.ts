import { integer } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const memorySwappiness = created('HostConfig.MemorySwappiness', integer(0, 100), 'mem_swappiness', {
  reach: 'stack',
});
