/** Remembers to which containers this host's kernel leads new connections. On a slow host that is seconds behind the core's plan (rule C13). */
import { type Block, blockWith } from '../../../protocol/base/addresses/range.ts';
import type { NetworkPlan } from '../../../protocol/network/overlay/plan.ts';
import { servingIn } from './tcp-flows.ts';

/** A container gets this long to accept its last connections. Cached DNS answers expire in the same time. */
const LINGER_MS = 1_000;

export interface InService {
  /** to be called whenever the rules of a plan are loaded */
  follow(plan: NetworkPlan): void;
  /** lists the containers of a block that get new connections, or did a moment ago */
  within(block: Block): string[];
}

export function watchInService(): InService {
  const countsUntil = new Map<string, number>();
  return {
    follow: (plan) => {
      const now = performance.now();
      for (const [address, until] of countsUntil) {
        if (until <= now) countsUntil.delete(address);
        else countsUntil.set(address, Math.min(until, now + LINGER_MS));
      }
      for (const address of servingIn(plan)) countsUntil.set(address, Number.POSITIVE_INFINITY);
    },
    within: (block) =>
      [...countsUntil]
        .filter(([address, until]) => blockWith(address) === block && until > performance.now())
        .map(([address]) => address),
  };
}
