/**
 * Rate-limits the flooded messages of one neighbour. A neighbour relays the rows of many hosts, so the limits
 * are about ten times a busy mesh's needs (rule R16). Excess messages are neither read nor relayed; repair
 * delivers their rows later.
 */
import { type RateLimit, type TokenBucket, takeTokens } from '../../../protocol/base/budget.ts';

const BYTES: RateLimit = { perSecond: 2 * 1024 * 1024, atOnce: 8 * 1024 * 1024 };
const MESSAGES: RateLimit = { perSecond: 400, atOnce: 2_000 };
/**
 * Allowance for messages above the limits. Receiving them costs time too, so a neighbour that sends still
 * more is refused for a while.
 */
const EXCESS: RateLimit = { perSecond: 50, atOnce: 1_000 };

export type FloodLimitVerdict = 'take' | 'leave' | 'flooder';

/** `now` returns monotonic ms. */
export function createFloodLimit(now: () => number): (from: string, bytes: number) => FloodLimitVerdict {
  const budgets = new Map<string, TokenBucket>();
  return (from, bytes) => {
    const at = now();
    const isWithin =
      takeTokens(budgets, `messages ${from}`, 1, at, MESSAGES) &&
      takeTokens(budgets, `bytes ${from}`, bytes, at, BYTES);
    if (isWithin) return 'take';
    return takeTokens(budgets, `excess ${from}`, 1, at, EXCESS) ? 'leave' : 'flooder';
  };
}
