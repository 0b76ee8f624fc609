/**
 * Remembers to which containers this host's kernel leads new connections. On a slow host that is seconds
 * behind the core's plan (rule C13).
 */
import { type IpBlock, ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import { servingAddresses } from './tcp-flows.ts';

/** A container gets this long to accept its last connections. Cached DNS answers expire in the same time. */
const LINGER_MS = 1_000;

export interface ServingTracker {
  /** to be called whenever the rules of a plan are loaded */
  follow(plan: OverlayPlan): void;
  /** lists the containers of a block that get new connections, or did a moment ago */
  within(block: IpBlock): string[];
}

export function trackServingContainers(): ServingTracker {
  const countsUntil = new Map<string, number>();
  return {
    follow: (plan) => {
      const now = performance.now();
      for (const [address, until] of countsUntil) {
        if (until <= now) countsUntil.delete(address);
        else countsUntil.set(address, Math.min(until, now + LINGER_MS));
      }
      for (const address of servingAddresses(plan)) countsUntil.set(address, Number.POSITIVE_INFINITY);
    },
    within: (block) =>
      [...countsUntil]
        .filter(([address, until]) => ipBlockOf(address) === block && until > performance.now())
        .map(([address]) => address),
  };
}
