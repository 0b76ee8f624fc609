/**
 * Tells whether visitors may still come to a host that shuts down, although another host could serve them
 * (rule V25).
 */

import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { hasProxy } from '../../membership/verdict/proxies.ts';
import { isShuttingDown } from '../../membership/verdict/shutdown.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { domainsOf } from './routes.ts';
import { dnsCacheLeftMs, publicAddressesOf } from './zones/hosts.ts';
import { publicZoneMemory, publicZones } from './zones/zone.ts';

/** Load balancers commonly drop a host after three failed checks, ten seconds apart. */
const BALANCER_MS = 30_000;

/** `sinceMs`: for how long the health URL has failed. */
export function mayStillGetVisitors(state: State, sinceMs: Millis): boolean {
  if (!hasProxy(state, state.self) || domainsOf(state).length === 0) return false;
  const others = liveHosts(state).filter((host) => hasProxy(state, host) && !isShuttingDown(state, host));
  if (others.length === 0) return false;
  if (sinceMs < BALANCER_MS) return true;
  // An address that another host shares, as that of a router, stays in DNS.
  const staying = others.flatMap((host) => publicAddressesOf(state, host));
  if (publicAddressesOf(state, state.self).every((address) => staying.includes(address))) return false;
  const memories = publicZones(state).flatMap((zone) => publicZoneMemory(state, zone) ?? []);
  return memories.some((memory) => dnsCacheLeftMs(state, memory, state.self) !== 0);
}
