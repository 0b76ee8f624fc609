/** Decides how one host reaches another (rule V32). */

import { addressInBlock } from '../../base/addresses/range.ts';
import { PUBLIC_ADDRESS_LABEL } from '../../base/formats/labels.ts';
import { isPublicIpv4, readPublicAddresses } from '../../base/formats/public-address.ts';
import type { HostId, SocketAddress } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { bodyByOrigin } from '../../rows/records/table.ts';
import { isSameSite } from './sites.ts';
import { hostAddressOf, hostBody, knownHosts, labelsOf } from './view.ts';

/**
 * `local`: at the host's own address, within a site. `public`: at its public address. `tunnel`: inside
 * WireGuard, which the host keeps open from behind its router. `none`: the two are at different sites, and
 * neither is public.
 */
export type HostReachability = 'local' | 'public' | 'tunnel' | 'none';

export function reachabilityBetween(state: State, from: HostId, to: HostId): HostReachability {
  if (isSameSite(state, from, to)) return 'local';
  if (publicIpOf(state, to) !== undefined) return 'public';
  return publicIpOf(state, from) === undefined ? 'none' : 'tunnel';
}

export const reachabilityOf = (state: State, host: HostId): HostReachability =>
  reachabilityBetween(state, state.self, host);

/**
 * Returns the IPv4 address at which other sites reach the host; undefined behind NAT. A worker's unconfirmed
 * claim is enough, since the host that answers there must still prove its key.
 */
export function publicIpOf(state: State, host: HostId): string | undefined {
  const { address = '', publicAddress = '' } = hostBody(state, host) ?? {};
  const labelled = readPublicAddresses(labelsOf(state, host)[PUBLIC_ADDRESS_LABEL] ?? '') ?? [];
  // The label may name a load balancer, so the host's own address comes first. The label comes before the
  // join's flag, since it can be corrected.
  return [address, ...labelled, publicAddress].find(isPublicIpv4);
}

/**
 * Returns where this host connects to the agent of another. Undefined: the host is unknown, has no tunnel
 * yet, or no way leads to it.
 */
export function dialAddressOf(state: State, host: HostId): SocketAddress | undefined {
  const own = hostAddressOf(state, host);
  const way = reachabilityOf(state, host);
  if (!own || way === 'local') return own;
  if (way === 'none') return isOnOwnNetwork(state, host, own) ? own : undefined;
  const address = way === 'public' ? publicIpOf(state, host) : endOf(state, host);
  return address === undefined ? undefined : { address, port: own.port };
}

/**
 * True if a private address of another site leads to its host. The hosts of one network get their labels one
 * after the other, and a mesh without any public host has only such addresses.
 */
const isOnOwnNetwork = (state: State, host: HostId, { address }: SocketAddress): boolean =>
  state.membership.peers.get(host)?.provenAddress === address ||
  knownHosts(state).every((one) => publicIpOf(state, one) === undefined);

/** Returns the host's address inside WireGuard (rule X1). */
function endOf({ table }: State, host: HostId): string | undefined {
  const lease = bodyByOrigin(table, 'lease', host, 'block');
  return lease?.settled ? addressInBlock(lease.block, 0) : undefined;
}
