/** After a failed move, the holder waits before it offers that service to that host again (rule C65). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import type { Service } from '../../model/services/read.ts';

/** By target, and then by version of a service: a new version may run where the former one failed. */
export type OfferBackoffs = Map<HostId, Map<string, { ms: Millis; until: Millis }>>;

/**
 * The pause after a declined offer is short: it starts no container, and is usual when several hosts offer at
 * once.
 */
const FIRST_PAUSE_MS = { declined: 5_000, failed: 600_000 };
const MAX_PAUSE_MS = 86_400_000;

const pausesOf = ({ local }: State): OfferBackoffs => local.rebalancing.arrivals.pauses;
const keyOf = ({ id, generation }: Service): string => `${id} ${generation}`;

export const isOfferBackedOff = (state: State, service: Service, to: HostId): boolean =>
  state.now < (pausesOf(state).get(to)?.get(keyOf(service))?.until ?? 0);

export function backOffOffers(
  state: State,
  service: Service,
  to: HostId,
  why: keyof typeof FIRST_PAUSE_MS,
): void {
  const recent = [...(pausesOf(state).get(to) ?? [])].filter(
    ([, { until }]) => state.now < until + MAX_PAUSE_MS,
  );
  const pauses = new Map(recent);
  const lastMs = pauses.get(keyOf(service))?.ms ?? 0;
  // Moves that fail together count once.
  if (isOfferBackedOff(state, service, to) && lastMs >= FIRST_PAUSE_MS[why]) return;
  const ms = Math.min(MAX_PAUSE_MS, Math.max(FIRST_PAUSE_MS[why], 2 * lastMs));
  pauses.set(keyOf(service), { ms, until: state.now + ms });
  pausesOf(state).set(to, pauses);
}

/** Call this after a move. Failures are not forgotten, since the task may yet crash there and come back. */
export function forgetDeclinedOffers(state: State, service: Service, to: HostId): void {
  const pauses = pausesOf(state).get(to);
  const lastMs = pauses?.get(keyOf(service))?.ms ?? 0;
  if (lastMs < FIRST_PAUSE_MS.failed) pauses?.delete(keyOf(service));
}
