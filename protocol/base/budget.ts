/** Token buckets that limit the load that one member may cause, in a burst and in the long run (rule R16). */
import type { Millis } from './time.ts';

export interface TokenBucket {
  readonly left: number;
  readonly at: Millis;
}

export interface RateLimit {
  perSecond: number;
  /** the burst size: the most that may be spent at once, after a pause */
  atOnce: number;
}

/**
 * Takes `amount` from the budget of that name. Returns false, and takes nothing, if too little is left.
 * A new name has a full budget.
 */
export function takeTokens(
  budgets: Map<string, TokenBucket>,
  name: string,
  amount: number,
  now: Millis,
  allowance: RateLimit,
): boolean {
  const left = leftOf(budgets.get(name), now, allowance);
  const isPaid = left >= amount;
  budgets.set(name, { left: isPaid ? left - amount : left, at: now });
  return isPaid;
}

/**
 * True if `takeTokens` would succeed. Creates no budget, so it may be asked about an origin whose
 * signature was not checked yet.
 */
export const hasTokens = (
  budgets: ReadonlyMap<string, TokenBucket>,
  name: string,
  amount: number,
  now: Millis,
  allowance: RateLimit,
): boolean => leftOf(budgets.get(name), now, allowance) >= amount;

function leftOf(budget: TokenBucket | undefined, now: Millis, { perSecond, atOnce }: RateLimit): number {
  if (!budget) return atOnce;
  return Math.min(atOnce, budget.left + (Math.max(0, now - budget.at) * perSecond) / 1_000);
}
