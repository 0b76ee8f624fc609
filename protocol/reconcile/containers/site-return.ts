/** Decides when a replica of this host returns to the site of its stack (rule C63). */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { stackVolumeSites } from '../../auction/placement/stack-site.ts';
import { eligibleHostsAtSite, strayReplicas } from '../../auction/placement/strays.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { confirmedSiteOf, hasSites } from '../../membership/verdict/sites.ts';
import { hostState, membershipView } from '../../membership/verdict/view.ts';
import { blockOfHost } from '../../model/leases.ts';
import type { Service } from '../../model/services/read.ts';
import { isServiceSteady } from './movable.ts';

/**
 * Notes when each host was last failed or out of reach; called once a second. Suspicion does not count, or no
 * task would return over a line that loses packets.
 */
export function noteHostDownTimes(state: State): void {
  if (!hasSites(state)) return;
  const { downAt } = state.local;
  for (const [host, at] of downAt)
    if (state.now - at > state.config.tunables.siteReturnMs) downAt.delete(host);
  for (const host of membershipView(state).notAlive)
    if (hostState(state, host) === 'failed') downAt.set(host, state.now);
  // Heartbeats pass beside the tunnel, so a live host's containers may still be out of reach.
  const lost = state.network.up?.lost ?? [];
  for (const host of lost.length > 0 ? membershipView(state).live : [])
    if (lost.includes(blockOfHost(state, host) ?? -1)) downAt.set(host, state.now);
}

/** True if this claim is to open its slot, or keep it open, so that the task returns to its stack's site. */
export function mustReturnToSite(
  state: State,
  service: Service,
  claim: ClaimEntry,
  site: string | null,
): boolean {
  if (site === null || site === confirmedSiteOf(state, state.self)) return false;
  const strays = strayReplicas(state, service, site);
  if (strays.some((one) => one.claim === claim && one.isUnderWay)) return true;
  if (strays.find(({ stays }) => stays === null)?.claim !== claim) return false;
  if (claim.body.placed !== 'leaves' && !isServiceSteady(state, service)) return false;
  const { rebalanceAfterMs, siteReturnMs } = state.config.tunables;
  // A stack depends on the site of its data anyway, so waiting would only keep it slow.
  const hasData = stackVolumeSites(state, service).some((one) => one.site === site);
  const since = state.now - (hasData ? rebalanceAfterMs : siteReturnMs);
  const hasStayedUp = (host: HostId): boolean => (state.local.downAt.get(host) ?? since) <= since;
  return eligibleHostsAtSite(state, service, claim.row.id, site).some(hasStayedUp);
}
