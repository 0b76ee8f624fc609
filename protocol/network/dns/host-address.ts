import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { publicIpOf } from '../../membership/verdict/reachability.ts';
import { isSameSite } from '../../membership/verdict/sites.ts';
import { displayedAddress } from '../../membership/verdict/view.ts';

/**
 * Returns the address that DNS gives for a host. Empty for a private address of another site, which may
 * belong to another machine here (rule N25).
 */
export function hostAddressInDns(state: State, host: HostId): string {
  const isNear = isSameSite(state, state.self, host);
  return (isNear ? displayedAddress(state, host)?.address : publicIpOf(state, host)) ?? '';
}
