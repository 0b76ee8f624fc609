/** Tells what this host cannot reach because a tunnel to another site is down. */

import { ipBlockOf } from '../../base/addresses/range.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isAtOtherSite } from '../../membership/verdict/sites.ts';
import { blockLeasesOf, blockOfHost } from '../../model/leases.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { backendOf } from '../../network/overlay/backends.ts';

export const isSiteTunnelDown = (state: State, host: HostId): boolean =>
  isAtOtherSite(state, host) && state.network.up?.lost.includes(blockOfHost(state, host) ?? -1) === true;

/** Returns the host of a container's address, with or without a port, if the tunnel to it is down. */
export function hostAtUnreachedSite(state: State, endpoint: string): HostId | undefined {
  const [address = ''] = endpoint.split(':');
  const host = blockLeasesOf(state).holders.get(ipBlockOf(address) ?? -1)?.host;
  return host !== undefined && isSiteTunnelDown(state, host) ? host : undefined;
}

/** Lists the domains whose requests still go to that host, since no other task can be reached. */
export function domainsViaUnreachedSite(state: State, host: HostId): string[] {
  const isCutOff = (endpoint: string): boolean => hostAtUnreachedSite(state, endpoint) === host;
  return domainsOf(state)
    .filter(({ routes }) =>
      routes.some(({ service, port }) => backendOf(state, service.id, port)?.to.some(isCutOff)),
    )
    .map(({ name }) => name);
}
