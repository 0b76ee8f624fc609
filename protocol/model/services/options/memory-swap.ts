import { integer } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

/** Memory and swap together; -1: any amount of swap. */
export const memorySwapOption = createLabelOption('HostConfig.MemorySwap', integer(-1), 'memswap_limit', {
  reach: 'stack',
});
