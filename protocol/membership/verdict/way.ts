/** Decides how one host reaches another. */

import { parseIpv4 } from '../../base/addresses/subnet.ts';
import { PUBLIC_ADDRESS_LABEL } from '../../base/formats/labels.ts';
import { addressesIn, isPublic } from '../../base/formats/public-address.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isSameSite } from './sites.ts';
import { hostBody, labelsOf } from './view.ts';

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

/**
 * Returns the IPv4 address at which other sites reach the host; undefined behind NAT. A worker's own word counts,
 * since whoever answers there must still prove its key.
 */
export function outerAddressOf(state: State, host: HostId): string | undefined {
  const advertised = hostBody(state, host)?.address ?? '';
  // The label may name a load balancer, so an address of the host itself comes first.
  if (isPublic(advertised)) return advertised;
  const labelled = addressesIn(labelsOf(state, host)[PUBLIC_ADDRESS_LABEL] ?? '');
  return labelled?.find((address) => parseIpv4(address) !== undefined);
}
