/** Tells whether visitors may still be sent to a host. */
import type { HostId } from '../../identity.ts';
import type { State } from '../../state.ts';
import type { Millis } from '../../time.ts';
import { publicAddressesOf } from './hosts.ts';
import type { ZoneMemory } from './zone.ts';

/** Returns for how long resolvers may still name the host. Null: the zone itself still does. */
export function cachedMs(state: State, { ttl, addresses }: ZoneMemory, host: HostId): Millis | null {
  const own = addresses.filter(({ address }) => publicAddressesOf(state, host).includes(address));
  if (own.some(({ outSince }) => outSince === null)) return null;
  const leftMs = Math.max(0, ...own.map(({ outSince }) => (outSince ?? 0) + ttl * 1000 - state.wall));
  return Math.ceil(Math.min(ttl * 1000, leftMs));
}
