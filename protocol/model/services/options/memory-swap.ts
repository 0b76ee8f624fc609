import { integer } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

/** Memory and swap together; -1: any amount of swap. */
export const memorySwap = created('HostConfig.MemorySwap', integer(-1), 'memswap_limit', { reach: 'stack' });
