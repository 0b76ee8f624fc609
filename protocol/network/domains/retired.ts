/**
 * Tells whether the DNS records of a domain depend on hosts that are about to go, or have gone (rule E27).
 */

import { readPublicAddresses } from '../../base/formats/public-address.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { publicIpOf } from '../../membership/verdict/reachability.ts';
import {
  displayedAddress,
  hostName,
  hostState,
  knownHosts,
  presentHosts,
  sortedNames,
} from '../../membership/verdict/view.ts';
import { latestEntry, rowIds } from '../../rows/records/table.ts';
import { isPublicEntrance } from './entrances.ts';
import { publicAddressesOf } from './zones/hosts.ts';

const MAX_NAMED = 3;

export interface FormerAddress {
  address: string;
  /** name of the host that had it */
  host: string;
}

/** Returns the addresses that DNS records may have for a host, the public ones first. */
export function possibleDnsAddresses(state: State, host: HostId): string[] {
  const own = [publicIpOf(state, host), displayedAddress(state, host)?.address];
  const valid = own.flatMap((one) => readPublicAddresses(one ?? '') ?? []);
  return [...new Set([...publicAddressesOf(state, host), ...valid])];
}

/**
 * Returns the addresses of hosts that have left or were removed, except those that have passed to a member.
 */
export function formerAddresses(state: State): FormerAddress[] {
  const named = (host: HostId, addresses: string[] = []): FormerAddress[] =>
    addresses.map((address) => ({ address, host: hostName(state, host) }));
  const ofLeft = knownHosts(state)
    .filter((host) => hostState(state, host) === 'left')
    .flatMap((host) => named(host, possibleDnsAddresses(state, host)));
  const ofRemoved = rowIds(state.table, 'node').flatMap((host) =>
    named(host, latestEntry(state.table, 'node', host, 'removed')?.body.addresses),
  );
  const taken = new Set(presentHosts(state).flatMap((host) => possibleDnsAddresses(state, host)));
  return [...ofLeft, ...ofRemoved].filter(({ address }) => !taken.has(address));
}

/**
 * The A records decide if there are any: many visitors have no IPv6, and the mesh rarely knows a host's IPv6
 * address.
 */
function decidingRecords(records: readonly string[]): readonly string[] {
  const four = records.filter((address) => !address.includes(':'));
  return four.length > 0 ? four : records;
}

/** Returns a message if all records lead to former hosts, else null. */
export function staleRecordsFault(
  records: readonly string[],
  former: readonly FormerAddress[],
): string | null {
  const deciding = decidingRecords(records);
  const found = deciding.flatMap((record) => former.find(({ address }) => address === record) ?? []);
  if (found.length === 0 || found.length < deciding.length) return null;
  const places = found.map(({ address, host }) => `${address} (formerly ${host})`);
  return `DNS points only to ${shortList(places, MAX_NAMED)}: point the domain to a host that is still in the mesh`;
}

/** Returns the hosts that take visitors once `going` have gone. */
export const remainingEntranceHosts = (state: State, going: readonly HostId[]): HostId[] =>
  presentHosts(state).filter(
    (host) => !going.includes(host) && hostState(state, host) !== 'failed' && isPublicEntrance(state, host),
  );

/**
 * Returns a line if no record of a domain works without `going`. An address of no host may be a CDN's, so it
 * counts as working.
 */
export function domainOfflineWarning(
  state: State,
  going: readonly HostId[],
  name: string,
  records: readonly string[],
): string | null {
  const deciding = decidingRecords(records);
  const addressesOf = (host: HostId): string[] => possibleDnsAddresses(state, host);
  const isListed = (host: HostId): boolean => addressesOf(host).some((one) => deciding.includes(one));
  const listed = going.filter(isListed);
  const remaining = remainingEntranceHosts(state, going);
  if (listed.length === 0 || remaining.some(isListed)) return null;
  const former = formerAddresses(state).map(({ address }) => address);
  const known = [...presentHosts(state).flatMap(addressesOf), ...former];
  if (!deciding.every((address) => known.includes(address))) return null;
  const hosts = sortedNames(state, listed).join(', ');
  const choices = remaining.map((host) => `${addressesOf(host)[0]} (${hostName(state, host)})`);
  const target = shortList(choices.sort(), MAX_NAMED) || 'a new host';
  return `${name} is offline without ${hosts}, since DNS leads its visitors to no other host: point its records to ${target}`;
}
