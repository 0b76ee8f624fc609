/** Decides how one host reaches another (rule V32). */

import { addressIn } from '../../base/addresses/range.ts';
import { PUBLIC_ADDRESS_LABEL } from '../../base/formats/labels.ts';
import { addressesIn, isPublic } from '../../base/formats/public-address.ts';
import type { Address, HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { ownerBody } from '../../rows/records/table.ts';
import { isSameSite } from './sites.ts';
import { addressOf, hostBody, knownHosts, labelsOf } from './view.ts';

/**
 * `local`: at the host's own address, within a site. `public`: at its public address. `tunnel`: inside WireGuard,
 * which the host keeps open from behind its router. `none`: the two are at different sites, and neither is public.
 */
export type Way = 'local' | 'public' | 'tunnel' | 'none';

export function wayBetween(state: State, from: HostId, to: HostId): Way {
  if (isSameSite(state, from, to)) return 'local';
  if (outerAddressOf(state, to) !== undefined) return 'public';
  return outerAddressOf(state, from) === undefined ? 'none' : 'tunnel';
}

export const wayTo = (state: State, host: HostId): Way => wayBetween(state, state.self, host);

/** Returns the IPv4 address at which other sites reach the host; undefined behind NAT. A worker's unconfirmed claim is enough, since the host that answers there must still prove its key. */
export function outerAddressOf(state: State, host: HostId): string | undefined {
  const { address = '', publicAddress = '' } = hostBody(state, host) ?? {};
  const labelled = addressesIn(labelsOf(state, host)[PUBLIC_ADDRESS_LABEL] ?? '') ?? [];
  // The label may name a load balancer, so the host's own address comes first. The label comes before the join's flag, since it can be corrected.
  return [address, ...labelled, publicAddress].find(isPublic);
}

/**
 * Returns where this host connects to the agent of another. Undefined: the host is unknown, has no tunnel yet, or no way leads to it.
 */
export function dialAddressOf(state: State, host: HostId): Address | undefined {
  const own = addressOf(state, host);
  const way = wayTo(state, host);
  if (!own || way === 'local') return own;
  if (way === 'none') return isOnOwnNetwork(state, host, own) ? own : undefined;
  const address = way === 'public' ? outerAddressOf(state, host) : endOf(state, host);
  return address === undefined ? undefined : { address, port: own.port };
}

/**
 * True if a private address of another site leads to its host. The hosts of one network get their labels one after the other,
 * and a mesh without any public host has only such addresses.
 */
const isOnOwnNetwork = (state: State, host: HostId, { address }: Address): boolean =>
  state.membership.peers.get(host)?.provenAddress === address ||
  knownHosts(state).every((one) => outerAddressOf(state, one) === undefined);

/** Returns the host's address inside WireGuard (rule X1). */
function endOf({ table }: State, host: HostId): string | undefined {
  const lease = ownerBody(table, 'lease', host, 'block');
  return lease?.settled ? addressIn(lease.block, 0) : undefined;
}
