/** The public addresses of hosts, and whether each host is to get visitors (rules E13, E16). */

import { DEFAULT_PROXY_IMAGE } from '../../../base/formats/domains.ts';
import { PUBLIC_ADDRESS_LABEL } from '../../../base/formats/labels.ts';
import { isPublicIpv4, readPublicAddresses } from '../../../base/formats/public-address.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import { confirmedLabels } from '../../../membership/verdict/confirmed.ts';
import { hostsToUpgrade } from '../../../membership/verdict/level.ts';
import { hasProxy, proxyTurnOf } from '../../../membership/verdict/proxies.ts';
import { isShuttingDown } from '../../../membership/verdict/shutdown.ts';
import { hostBody, hostState, isDrained, liveHosts, presentHosts } from '../../../membership/verdict/view.ts';
import { isWorker } from '../../../rows/records/member.ts';
import { namedProxyImage } from '../documents.ts';
import { MAX_ZONE_ADDRESSES, type PublicZoneMemory } from './zone.ts';

/** A host must be alive this long before it is added, and failed or silent this long before it is removed. */
export const DNS_ADD_AFTER_MS = 30_000;
export const DNS_REMOVE_AFTER_MS = 15_000;

/** From the best to the worst. `fresh`: not yet steady; `doubted`: neither alive nor lost. */
const FITNESS = ['steady', 'fresh', 'doubted', 'broken', 'lost', 'renewing', 'drained'] as const;
export type DnsFitness = (typeof FITNESS)[number];

/**
 * Lists the host's addresses for public DNS. A worker's unconfirmed address does not count, or it could lead
 * visitors anywhere (rule S3).
 */
export function publicAddressesOf(state: State, host: HostId): string[] {
  const label = confirmedLabels(state, host)[PUBLIC_ADDRESS_LABEL];
  if (label) return readPublicAddresses(label) ?? [];
  const advertised = isWorker(state.table, host) ? '' : (hostBody(state, host)?.address ?? '');
  return isPublicIpv4(advertised) ? [advertised] : [];
}

export const proxyHosts = (state: State): HostId[] =>
  presentHosts(state).filter((host) => hasProxy(state, host));

/**
 * Returns the live hosts whose proxies have another image than the mesh. The first one replaces its proxy
 * now. For the default image, a host only gets a turn once it has pulled that.
 */
export function outdatedProxyHosts(state: State): HostId[] {
  const named = namedProxyImage(state);
  const image = named ?? DEFAULT_PROXY_IMAGE;
  const outdated = liveHosts(state).filter(
    (host) => (hostBody(state, host)?.proxyImage ?? image) !== image && hasProxy(state, host),
  );
  if (named !== undefined || outdated.length === 0) return outdated;
  // Hosts of different releases have different defaults, and would not agree whose turn it is.
  if (hostsToUpgrade(state).length > 0) return [];
  return outdated
    .filter((host) => hostBody(state, host)?.readyProxyImage === image)
    .sort((a, b) => proxyTurnOf(state, a) - proxyTurnOf(state, b));
}

export const msInHostState = ({ now, self, membership }: State, host: HostId): Millis =>
  now - (host === self ? membership.startedAt : (membership.peers.get(host)?.stateSince ?? now));

export function hostDnsFitness(
  state: State,
  host: HostId,
  renewing = outdatedProxyHosts(state)[0],
): DnsFitness {
  const seen = hostState(state, host);
  if (isDrained(state, host) || isShuttingDown(state, host)) return 'drained';
  if (seen === 'failed' && msInHostState(state, host) >= DNS_REMOVE_AFTER_MS) return 'lost';
  if (hostBody(state, host)?.proxyFails) return 'broken';
  if (host === renewing) return 'renewing';
  if (seen !== 'alive') return 'doubted';
  return msInHostState(state, host) >= DNS_ADD_AFTER_MS ? 'steady' : 'fresh';
}

/** Several hosts may have one address, as behind a router. The best of them counts. */
export function dnsFitnessByAddress(state: State): Map<string, DnsFitness> {
  const found = new Map<string, DnsFitness>();
  const [renewing = ''] = outdatedProxyHosts(state);
  for (const host of proxyHosts(state)) {
    const fitness = hostDnsFitness(state, host, renewing);
    for (const address of publicAddressesOf(state, host))
      if (FITNESS.indexOf(fitness) <= FITNESS.indexOf(found.get(address) ?? fitness))
        found.set(address, fitness);
  }
  return new Map([...found].slice(0, MAX_ZONE_ADDRESSES));
}

/** Returns for how long resolvers may still name the host. Null: the zone itself still does. */
export function dnsCacheLeftMs(
  state: State,
  { ttl, addresses }: PublicZoneMemory,
  host: HostId,
): Millis | null {
  const own = addresses.filter(({ address }) => publicAddressesOf(state, host).includes(address));
  if (own.some(({ outSince }) => outSince === null)) return null;
  const leftMs = Math.max(0, ...own.map(({ outSince }) => (outSince ?? 0) + ttl * 1000 - state.wall));
  return Math.ceil(Math.min(ttl * 1000, leftMs));
}
